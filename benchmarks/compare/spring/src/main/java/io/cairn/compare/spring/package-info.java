/** Cairn's starter for Spring Boot, and Spring Data Redis. */
@NullMarked
package io.cairn.compare.spring;

import org.jspecify.annotations.NullMarked;
