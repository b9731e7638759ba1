package dev.handofffence.spring;

import com.zaxxer.hikari.SQLExceptionOverride;
import java.sql.SQLException;
import org.postgresql.util.PSQLException;

/** Keeps a connection on which the coordinator itself has reported the failure of a data node. */
public class KeepConnection implements SQLExceptionOverride {
  @java.lang.Override
  public Override adjudicate(SQLException e) {
    boolean isFromServer = e instanceof PSQLException p && p.getServerErrorMessage() != null;
    return isFromServer && "08006".equals(e.getSQLState())
        ? Override.DO_NOT_EVICT
        : Override.CONTINUE_EVICT;
  }
}
