/** Cairn in Spring Boot: a client or a member from properties, health, caches and ShedLock. */
@NullMarked
package io.cairn.spring;

import org.jspecify.annotations.NullMarked;
