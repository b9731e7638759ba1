package dev.handofffence.internal.admin;

/**
 * One effective privilege.
 *
 * @param object table or function of the schema
 * @param column empty for a privilege on the whole object
 */
record Grant(String privilege, String object, String column) {}
