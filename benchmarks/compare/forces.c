// Counts and delays the forces of a process that preloads this library. Forces.java builds it, and steers it through
// the mapped file $COMPARE_FORCES.
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct { _Atomic long count, delay_micros; } *forces;

__attribute__((constructor)) static void attach(void) {
  int fd = open(getenv("COMPARE_FORCES"), O_RDWR);
  forces = mmap(0, sizeof *forces, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (forces == MAP_FAILED) abort();
  close(fd);
}

static void on_force(void) {
  forces->count++;
  if (forces->delay_micros) usleep(forces->delay_micros);
}

int fsync(int fd) { on_force(); return syscall(SYS_fsync, fd); }
int fdatasync(int fd) { on_force(); return syscall(SYS_fdatasync, fd); }
int msync(void *from, size_t bytes, int flags) {
  if (flags & MS_SYNC) on_force();
  return syscall(SYS_msync, from, bytes, flags);
}
