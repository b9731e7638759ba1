/** A shop that charges cards. */
@NullMarked
package shop;

import org.jspecify.annotations.NullMarked;
