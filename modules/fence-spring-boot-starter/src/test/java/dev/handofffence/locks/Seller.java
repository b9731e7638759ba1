package dev.handofffence.locks;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Version;
import org.hibernate.annotations.DynamicUpdate;
import org.jspecify.annotations.Nullable;

/** A seller, in each of the mappings that change how Hibernate locks it. */
@MappedSuperclass
public class Seller {
  @Id int id;
  boolean authorized;
  int balance;

  /** Is a method, so that it also works on a proxy. */
  public int credit() {
    return ++balance;
  }

  @Entity(name = "plain_seller")
  public static class Plain extends Seller {}

  @Entity(name = "associated_seller")
  public static class Associated extends Seller {
    @ManyToOne @Nullable Bank bank;
  }

  @Entity(name = "versioned_seller")
  @DynamicUpdate
  public static class Versioned extends Seller {
    @Version int version;
  }

  @Entity(name = "joined_seller")
  @Inheritance(strategy = InheritanceType.JOINED)
  public static class Joined extends Seller {}

  @Entity(name = "company")
  public static class Company extends Joined {}

  @Entity(name = "split_seller")
  @SecondaryTable(name = "seller_check")
  public static class Split extends Seller {
    @Column(table = "seller_check")
    boolean verified;
  }

  @Entity(name = "bank")
  public static class Bank {
    @Id int id;
  }

  /** Loads a seller of each mapping, because {@code @ManyToOne} is eager by default. */
  @Entity(name = "payout")
  public static class Payout {
    @Id int id;
    @ManyToOne @Nullable Plain plain;
    @ManyToOne @Nullable Associated associated;
    @ManyToOne @Nullable Versioned versioned;
    @ManyToOne @Nullable Joined joined;
    @ManyToOne @Nullable Split split;
  }
}
