/** The library in an application on Spring Boot. Its beans have types of the library. */
@NullMarked
package dev.handofffence.spring;

import org.jspecify.annotations.NullMarked;
