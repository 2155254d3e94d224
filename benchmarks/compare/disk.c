// Shows a process that preloads this library a disk of $COMPARE_DISK_BYTES, which holds only the folder $COMPARE_DISK.
// The size is reported, not enforced. Without the variables, nothing changes.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <ftw.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <time.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long long used;
static time_t counted_at;

static int count(const char *path, const struct stat *file, int kind, struct FTW *place) {
  if (kind == FTW_F && file->st_nlink > 0) used += file->st_blocks * 512 / file->st_nlink; // hard links share blocks
  return 0;
}

// Walks the folder at most once a second.
static long long used_bytes(const char *folder) {
  pthread_mutex_lock(&lock);
  if (counted_at != time(0)) {
    long long before = used;
    used = 0;
    if (nftw(folder, count, 8, FTW_PHYS) != 0) used = before; // a subfolder was deleted meanwhile
    counted_at = time(0);
  }
  long long bytes = used;
  pthread_mutex_unlock(&lock);
  return bytes;
}

int statvfs64(const char *path, struct statvfs64 *disk) {
  int (*real)(const char *, struct statvfs64 *) = dlsym(RTLD_NEXT, "statvfs64");
  const char *folder = getenv("COMPARE_DISK"), *size = getenv("COMPARE_DISK_BYTES");
  int result = real(path, disk);
  if (result == 0 && folder && size) {
    long long left = atoll(size) - used_bytes(folder);
    fsblkcnt64_t blocks = left > 0 ? left / disk->f_frsize : 0;
    disk->f_blocks = atoll(size) / disk->f_frsize;
    disk->f_bfree = disk->f_bavail = blocks < disk->f_bavail ? blocks : disk->f_bavail;
  }
  return result;
}

// Both structures are the same on 64-bit systems.
int statvfs(const char *path, struct statvfs *disk) { return statvfs64(path, (struct statvfs64 *) disk); }
