// A faulty disk under one folder, for a process that preloads this library. It reaches Cairn, RocksDB, Chronicle Queue
// and Ratis alike. FaultyDisk.java builds it, and steers it through the mapped file $CAIRN_FAULTY_DISK.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <regex.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { NONE, NO_SPACE, IO_ERROR, CRASH };
enum { READS = 1, SYNCS = 2, GROWS = 4, WRITES = 8 };
enum { TEXT = 1024 };

static struct {
  _Atomic long fault, at, lasts, count, struck, sync_millis, read_millis, bad_inode, bad_position, only_kinds;
  char root[TEXT], victim[TEXT], threads[16];
} *disk;

// Operations share it. A crash takes it alone, so that its image is of one moment.
static pthread_rwlock_t moment = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;

// Only operations on these paths are counted. A lasting fault still fails all that follow.
static regex_t counted;

__attribute__((constructor)) static void attach(void) {
  char *name = getenv("CAIRN_FAULTY_DISK");
  int fd = name ? syscall(SYS_openat, AT_FDCWD, name, O_RDWR) : -1;
  if (fd < 0) return;
  if (regcomp(&counted, getenv("SWEEP_FILES") ?: "^", REG_EXTENDED | REG_NOSUB)) abort();
  disk = mmap(0, sizeof *disk, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close(fd);
}

// Finds the path of a name or, without one, of a descriptor. True if that is on the disk, and the disk has a fault.
static int concerns(int fd, const char *name, char *path) {
  if (!disk || !(disk->fault || disk->sync_millis || disk->read_millis || disk->bad_inode)) return 0;
  char link[32] = "/proc/self/cwd";
  if (fd != AT_FDCWD) sprintf(link, "/proc/self/fd/%d", fd);
  long end = name && *name == '/' ? 0 : readlink(link, path, TEXT - 1);
  if (end < 0) return 0;
  snprintf(path + end, TEXT - end, "%s%s", name && end ? "/" : "", name ? name : "");
  size_t root = strlen(disk->root);
  return !strncmp(path, disk->root, root) && (path[root] == '/' || !path[root]);
}

static int needs_space(const char *path, off_t position, size_t bytes) {
  int fd = syscall(SYS_openat, AT_FDCWD, path, O_RDONLY);
  off_t hole = lseek(fd, position, SEEK_HOLE);
  close(fd);
  return hole < position + (off_t) bytes;
}

static int is_bad_sector(int fd, off_t position, size_t bytes) {
  struct stat file;
  return position <= disk->bad_position && disk->bad_position < position + (off_t) bytes && !fstat(fd, &file) &&
         (long) file.st_ino == disk->bad_inode;
}

// A thread's run of equal calls on one file counts as two operations. Filling a segment makes thousands.
static int is_repeated(const char *call, const char *path) {
  static __thread const char *last_call;
  static __thread char last_path[TEXT];
  static __thread int times;
  times = call == last_call && !strcmp(path, last_path) ? times + 1 : 0;
  last_call = call;
  strcpy(last_path, path);
  return times > 1;
}

// True if the name of the calling thread begins so.
static int is_thread(const char *prefix) {
  char thread[16];
  return !pthread_getname_np(pthread_self(), thread, sizeof thread) && !strncmp(thread, prefix, strlen(prefix));
}

// The folder itself always counts, because the sweep kills a node with an operation on it.
static int is_counted(const char *inner_path) { return !*inner_path || !regexec(&counted, inner_path, 0, 0, 0); }

static void strike(const char *call, const char *path) {
  pthread_rwlock_wrlock(&moment);
  if (disk->fault == CRASH) {
    char image[TEXT + 8], *words[] = {"cp", "-a", "--sparse=always", disk->root, image, 0}, *no_variables[] = {0};
    sprintf(image, "%s.crash", disk->root);
    pid_t copy;
    if (posix_spawnp(&copy, "cp", 0, 0, words, no_variables)) abort();
    while (waitpid(copy, 0, 0) < 0 && errno == EINTR) {}
  }
  snprintf(disk->victim, TEXT, "%s %s", call, path + strlen(disk->root));
  disk->struck = 1;
  pthread_rwlock_unlock(&moment);
}

static long now_micros(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

// A long delay is waited out in short steps, because it may change. A short one takes one step, since each wake-up
// costs processor time that the nodes need. It goes by the clock, so that late wake-ups do not add up.
static void linger(_Atomic long *millis) {
  long began = now_micros();
  for (long waited = 0, wanted; waited / 1000 < (wanted = *millis); waited = now_micros() - began)
    usleep(wanted > 50 && wanted - waited / 1000 > 5 ? 5000 : 1000 * wanted - waited);
}

// What this thread has last had read into the file cache, by descriptor. A compaction reads several files in turn.
enum { AHEAD = 64 };
static __thread struct { int fd; off_t from, to; } ahead[AHEAD];

static int is_read_ahead(int fd, off_t position) {
  return fd > 0 && ahead[fd % AHEAD].fd == fd && ahead[fd % AHEAD].from <= position && position < ahead[fd % AHEAD].to;
}

// Returns the error of an operation, or 0. The caller then shares `moment`.
static int begin(const char *call, int kind, const char *path, int fd, off_t position, size_t bytes) {
  _Atomic long *delay = kind & SYNCS ? &disk->sync_millis : kind & READS ? &disk->read_millis : 0;
  if (delay && *delay && !(kind & READS && is_read_ahead(fd, position))) linger(delay);
  if (position < 0) position = lseek(fd, 0, fcntl(fd, F_GETFL) & O_APPEND ? SEEK_END : SEEK_CUR);
  long fault = disk->fault;
  int can_fail = fault == IO_ERROR || (fault == CRASH && !(kind & READS)) ||
                 (fault == NO_SPACE && (kind & GROWS || (kind & WRITES && needs_space(path, position, bytes))));
  can_fail = can_fail && (!disk->only_kinds || kind & disk->only_kinds) && (!*disk->threads || is_thread(disk->threads));
  // The node's probe of its disk belongs to no step, and runs as often as time allows.
  int is_due = can_fail && !is_thread("cairn-probe") && !is_repeated(call, path) &&
               is_counted(path + strlen(disk->root)) && ++disk->count == disk->at;
  if (is_due) strike(call, path);
  pthread_rwlock_rdlock(&moment);
  if (is_due || (can_fail && disk->struck && disk->lasts)) return fault == NO_SPACE ? ENOSPC : EIO;
  return kind & READS && disk->bad_inode && is_bad_sector(fd, position, bytes) ? EIO : 0;
}

#define REAL(call) static __typeof__(call) *real; if (!real) real = dlsym(RTLD_NEXT, #call)
#define GUARD(call, kind, fd, name, position, bytes, ...) {      \
    REAL(call);                                                  \
    char path[TEXT];                                             \
    if (!concerns(fd, name, path)) return real(__VA_ARGS__);     \
    int error = begin(#call, kind, path, fd, position, bytes);   \
    long result = error ? -1 : real(__VA_ARGS__);                \
    pthread_rwlock_unlock(&moment);                              \
    if (error) errno = error;                                    \
    return result;                                               \
  }
#define OPEN(call) int call(const char *name, int flags, ...) {                                        \
    va_list more;                                                                                      \
    va_start(more, flags);                                                                             \
    int mode = va_arg(more, int);                                                                      \
    va_end(more);                                                                                      \
    if (!(flags & O_CREAT)) return syscall(SYS_openat, AT_FDCWD, name, flags, mode);                   \
    GUARD(call, access(name, F_OK) ? GROWS : 0, AT_FDCWD, name, 0, 0, name, flags, mode)               \
  }
#define FREE_SPACE(call) int call(const char *name, struct call *space) {                              \
    REAL(call);                                                                                        \
    char path[TEXT];                                                                                   \
    int is_full = concerns(AT_FDCWD, name, path) && disk->fault == NO_SPACE && disk->struck && disk->lasts; \
    int result = real(name, space);                                                                    \
    if (is_full) space->f_bavail = space->f_bfree = 0;                                                 \
    return result;                                                                                     \
  }

// RocksDB reads its MANIFEST through a stream, whose own reads cannot be replaced.
#define FREAD(call) size_t call(void *to, size_t size, size_t n, FILE *from) {                         \
    REAL(call);                                                                                        \
    char path[TEXT];                                                                                   \
    if (!concerns(fileno(from), 0, path)) return real(to, size, n, from);                              \
    int error = begin(#call, READS, path, fileno(from), ftell(from), size * n);                        \
    pthread_rwlock_unlock(&moment);                                                                    \
    if (!error) return real(to, size, n, from);                                                        \
    from->_flags |= _IO_ERR_SEEN;                                                                      \
    errno = error;                                                                                     \
    return 0;                                                                                          \
  }

// The log syncs records by msync, which names no file. So each descriptor's last shared mapping is noted. The log keeps
// the descriptor open. Of several notes with an address the newest counts, because the others were unmapped.
enum { DESCRIPTORS = 1 << 16 };
static struct { char *start, *end; long number; } mappings[DESCRIPTORS];
static long mapping_count;
static int descriptor_end;
static pthread_mutex_t noting = PTHREAD_MUTEX_INITIALIZER;

#define MMAP(call) void *call(void *wish, size_t n, int access, int flags, int fd, off_t at) {         \
    char *start = (char *) syscall(SYS_mmap, wish, n, access, flags, fd, at);                          \
    if (start == MAP_FAILED || !(flags & MAP_SHARED) || fd < 0 || fd >= DESCRIPTORS) return start;     \
    pthread_mutex_lock(&noting);                                                                       \
    mappings[fd] = (__typeof__(*mappings)) {start, start + n, ++mapping_count};                        \
    if (fd >= descriptor_end) descriptor_end = fd + 1;                                                 \
    pthread_mutex_unlock(&noting);                                                                     \
    return start;                                                                                      \
  }

static int descriptor_of(char *address) {
  int found = -1;
  pthread_mutex_lock(&noting);
  for (int fd = 0; fd < descriptor_end; fd++) {
    int has_it = mappings[fd].start <= address && address < mappings[fd].end;
    if (has_it && (found < 0 || mappings[fd].number > mappings[found].number)) found = fd;
  }
  pthread_mutex_unlock(&noting);
  return found;
}

int msync(void *start, size_t n, int flags) {
  int fd = flags & MS_SYNC ? descriptor_of(start) : -1;
  GUARD(msync, SYNCS, fd, 0, 0, 0, start, n, flags)
}

MMAP(mmap)
MMAP(mmap64)
FREAD(fread)
FREAD(fread_unlocked)
OPEN(open)
OPEN(open64)
FREE_SPACE(statvfs)
FREE_SPACE(statvfs64)
ssize_t read(int fd, void *to, size_t n) GUARD(read, READS, fd, 0, -1, n, fd, to, n)
// With FAULTY_DISK_READS_AHEAD, a slow disk delays this call instead of each read that follows it.
ssize_t readahead(int fd, off64_t at, size_t n) {
  REAL(readahead);
  char path[TEXT];
  if (getenv("FAULTY_DISK_READS_AHEAD") && concerns(fd, 0, path)) {
    linger(&disk->read_millis);
    ahead[fd % AHEAD].fd = fd, ahead[fd % AHEAD].from = at, ahead[fd % AHEAD].to = at + n;
  }
  return real(fd, at, n);
}

ssize_t pread(int fd, void *to, size_t n, off_t at) GUARD(pread, READS, fd, 0, at, n, fd, to, n, at)
ssize_t pread64(int fd, void *to, size_t n, off_t at) GUARD(pread64, READS, fd, 0, at, n, fd, to, n, at)
ssize_t write(int fd, const void *from, size_t n) GUARD(write, WRITES, fd, 0, -1, n, fd, from, n)
ssize_t pwrite(int fd, const void *from, size_t n, off_t at) GUARD(pwrite, WRITES, fd, 0, at, n, fd, from, n, at)
ssize_t pwrite64(int fd, const void *from, size_t n, off_t at) GUARD(pwrite64, WRITES, fd, 0, at, n, fd, from, n, at)
int fsync(int fd) GUARD(fsync, SYNCS, fd, 0, 0, 0, fd)
int fdatasync(int fd) GUARD(fdatasync, SYNCS, fd, 0, 0, 0, fd)
int ftruncate(int fd, off_t size) GUARD(ftruncate, 0, fd, 0, 0, 0, fd, size)
int ftruncate64(int fd, off_t size) GUARD(ftruncate64, 0, fd, 0, 0, 0, fd, size)
int fallocate(int fd, int mode, off_t at, off_t n) GUARD(fallocate, GROWS, fd, 0, 0, 0, fd, mode, at, n)
int mkdir(const char *name, mode_t mode) GUARD(mkdir, access(name, F_OK) ? GROWS : 0, AT_FDCWD, name, 0, 0, name, mode)
int link(const char *from, const char *to) GUARD(link, GROWS, AT_FDCWD, to, 0, 0, from, to)
int rename(const char *from, const char *to) GUARD(rename, access(to, F_OK) ? GROWS : 0, AT_FDCWD, to, 0, 0, from, to)
int unlink(const char *name) GUARD(unlink, 0, AT_FDCWD, name, 0, 0, name)
int unlinkat(int folder, const char *name, int flags) GUARD(unlinkat, 0, folder, name, 0, 0, folder, name, flags)
int rmdir(const char *name) GUARD(rmdir, 0, AT_FDCWD, name, 0, 0, name)
