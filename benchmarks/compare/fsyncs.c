// Counts and delays the fsyncs of a process that preloads this library. Fsyncs.java builds it, and steers it through
// the mapped file $COMPARE_FSYNCS.
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct { _Atomic long count, delay_micros; } *fsyncs;

__attribute__((constructor)) static void attach(void) {
  int fd = open(getenv("COMPARE_FSYNCS"), O_RDWR);
  fsyncs = mmap(0, sizeof *fsyncs, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (fsyncs == MAP_FAILED) abort();
  close(fd);
}

static void on_fsync(void) {
  fsyncs->count++;
  if (fsyncs->delay_micros) usleep(fsyncs->delay_micros);
}

int fsync(int fd) { on_fsync(); return syscall(SYS_fsync, fd); }
int fdatasync(int fd) { on_fsync(); return syscall(SYS_fdatasync, fd); }
int msync(void *from, size_t bytes, int flags) {
  if (flags & MS_SYNC) on_fsync();
  return syscall(SYS_msync, from, bytes, flags);
}
