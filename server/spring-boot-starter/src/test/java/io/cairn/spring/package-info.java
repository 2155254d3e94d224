@NullMarked
package io.cairn.spring;

import org.jspecify.annotations.NullMarked;
