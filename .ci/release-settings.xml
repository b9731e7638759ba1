<?xml version="1.0" encoding="UTF-8"?>
<!-- Gives .ci/release the Maven Central token from the environment, so that it is never written to a file. -->
<settings>
  <servers>
    <server>
      <id>central-portal</id>
      <username>${env.CENTRAL_USERNAME}</username>
      <password>${env.CENTRAL_PASSWORD}</password>
    </server>
  </servers>
</settings>
