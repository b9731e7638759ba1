/** Tests and an interactive demo. */
@NullMarked
package shop;

import org.jspecify.annotations.NullMarked;
