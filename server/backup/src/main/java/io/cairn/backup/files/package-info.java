/** Internal: the format of backups, and the directories and buckets that store their files. */
@NullMarked
package io.cairn.backup.files;

import org.jspecify.annotations.NullMarked;
