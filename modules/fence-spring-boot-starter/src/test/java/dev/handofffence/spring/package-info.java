@NullMarked
package dev.handofffence.spring;

import org.jspecify.annotations.NullMarked;
