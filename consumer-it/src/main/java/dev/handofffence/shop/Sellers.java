package dev.handofffence.shop;

import static dev.handofffence.shop.db.Tables.PAYOUT_AUTHORITY;

import dev.handofffence.store.DurableSql;
import org.jooq.DSLContext;

/** Authorizes and revokes the payouts of one scope's sellers, under row-level security. */
record Sellers(DSLContext dsl, String scope) {

  void add(int seller) {
    dsl.transaction(tx -> {
      DurableSql.setScope(tx, scope);
      tx.dsl().insertInto(PAYOUT_AUTHORITY).values(scope, seller, true).execute();
    });
  }

  void revoke(int seller) {
    dsl.transaction(tx -> {
      DurableSql.setScope(tx, scope);
      int updated =
          tx.dsl()
              .update(PAYOUT_AUTHORITY)
              .set(PAYOUT_AUTHORITY.AUTHORIZED, false)
              .where(PAYOUT_AUTHORITY.SCOPE_ID.eq(scope), PAYOUT_AUTHORITY.SELLER_ID.eq(seller))
              .execute();
      if (updated != 1) {
        throw new IllegalArgumentException("No seller " + seller + " in scope " + scope);
      }
    });
  }
}
