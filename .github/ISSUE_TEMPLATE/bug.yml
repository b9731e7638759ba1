name: Bug report
description: Report incorrect behavior. For vulnerabilities, follow SECURITY.md instead.
body:
  - type: textarea
    attributes:
      label: Problem
      description: What did you expect, and what happened? Include steps to reproduce, the DUR error code and the stack trace.
    validations:
      required: true
  - type: textarea
    attributes:
      label: Versions
      description: Handoff Fence, JDK, PostgreSQL, pgjdbc and jOOQ, plus Spring Boot and PgBouncer if you use them.
    validations:
      required: true
  - type: textarea
    attributes:
      label: Output of fence doctor
      description: Remove credentials and customer data before posting.
      render: text
