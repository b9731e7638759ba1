bank.cut-off: 0 0 16 * * MON-FRI # in Berlin; used if you set bank.files-url
bank.report-time: 0 6 * * *
bank.timeout: 10s
bank.url: http://localhost:8091
bank.webhook-secret: ${random.uuid} # refuses every event until you set the real one
fence.schema.mode: deploy # migrate the library's schema at startup
server.address: localhost # the example has no authentication
spring.jpa.open-in-view: false
spring.mail.host: localhost
