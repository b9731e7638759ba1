fence:
  schema: deploy # migrate the library's tables at the start
