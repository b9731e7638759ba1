fence.schema.mode: deploy # migrate the library's schema at startup
spring.jpa.open-in-view: false
spring.mail.host: localhost
