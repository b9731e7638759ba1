-- HandoffSessionSql.CALLBACK_SAVEPOINT.release: HandoffExitSql.RELEASE_CALLBACK
-- HandoffSessionSql.CALLBACK_SAVEPOINT.rollback: HandoffExitSql.ROLLBACK_TO_CALLBACK
-- HandoffSessionSql.CALLBACK_SAVEPOINT.set: HandoffEntrySql.CONFIGURE_AND_ENTER[6]
-- HandoffSessionSql.CHECK_SAVEPOINT.release
RELEASE SAVEPOINT durable_check;

-- HandoffSessionSql.CHECK_SAVEPOINT.rollback: HandoffExitSql.ROLLBACK_TO_CHECK
-- HandoffSessionSql.CHECK_SAVEPOINT.set: HandoffExitSql.SET_CHECK_SAVEPOINT
-- HandoffSessionSql.OPERATION_SAVEPOINT.release: HandoffExitSql.RELEASE_OPERATION
-- HandoffSessionSql.OPERATION_SAVEPOINT.rollback: HandoffExitSql.ROLLBACK_TO_OPERATION
-- HandoffSessionSql.OPERATION_SAVEPOINT.set: HandoffEntrySql.CONFIGURE_AND_ENTER[2]
