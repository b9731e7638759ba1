/** Tests and a playground. */
@NullMarked
package shop;

import org.jspecify.annotations.NullMarked;
