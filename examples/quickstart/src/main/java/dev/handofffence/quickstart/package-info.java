/**
 * The demo that {@code mvn -q -Pquickstart} runs. {@code ChargeCard} and {@code Shop} are the code
 * that an application would have, and {@code Stories} tells what happens to its payments. The other
 * classes simulate the provider, the crashes and the operator's console.
 */
package dev.handofffence.quickstart;
