// delay NAME MICROSECONDS
//
// Makes a tun device that returns each packet to the kernel after that time, because not every kernel has netem.
// Prints a line when the device exists. The device ends with the process.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL

// The queue needs no limit of its own: it holds at most the senders' TCP windows.
struct packet {
  struct packet *next;
  long long due_nanos;
  ssize_t size;
  char bytes[];
};

static long long now_nanos(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * SECOND + now.tv_nsec;
}

int main(int count, char **arguments) {
  if (count != 3) return 2;
  long long delay_nanos = atoll(arguments[2]) * 1000;
  struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
  strncpy(device.ifr_name, arguments[1], IFNAMSIZ - 1);
  int tun = open("/dev/net/tun", O_RDWR);
  // With segmentation offload, one read and one write move up to 64 KB.
  if (tun < 0 || ioctl(tun, TUNSETIFF, &device) || ioctl(tun, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)) {
    perror("/dev/net/tun");
    return 1;
  }
  setpriority(PRIO_PROCESS, 0, -10); // busy nodes should not lengthen the delay
  puts("ready");
  fflush(stdout);

  static char buffer[66000];
  struct packet *first = NULL, *last = NULL;
  for (;;) {
    long long left = first ? first->due_nanos - now_nanos() : SECOND;
    if (left <= 0) {
      struct packet *due = first;
      first = due->next;
      if (write(tun, due->bytes, due->size) < 0) perror("a packet is lost");
      free(due);
      continue;
    }
    struct pollfd input = {.fd = tun, .events = POLLIN};
    if (ppoll(&input, 1, &(struct timespec){left / SECOND, left % SECOND}, NULL) <= 0) continue;
    ssize_t size = read(tun, buffer, sizeof buffer);
    struct packet *held = size < 0 ? NULL : malloc(sizeof *held + size);
    if (!held) {
      perror("delay");
      return 1;
    }
    *held = (struct packet){.due_nanos = now_nanos() + delay_nanos, .size = size};
    memcpy(held->bytes, buffer, size);
    *(first ? &last->next : &first) = held;
    last = held;
  }
}
