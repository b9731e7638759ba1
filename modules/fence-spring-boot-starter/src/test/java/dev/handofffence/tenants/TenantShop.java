package dev.handofffence.tenants;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;

/** The application, to which each test adds a directory, a binder and its databases. */
@EnableAutoConfiguration
@EnableMethodSecurity
@Import({Sales.class, SalesJobs.class})
public class TenantShop {}
