// A stand-in for libcuda.so.1 that finds its GPUs as the real library does: it lists the driver's
// cards, drops those whose device file it may not open, and applies CUDA_VISIBLE_DEVICES.
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { kMaxCards = 16, kInvalidDevice = 101 };

struct Card {
  char address[32], uuid[64];
};
static struct Card cards[kMaxCards];
static const struct Card* visible[kMaxCards];
static int card_count, visible_count;

static void add_card(const char* path) {
  struct Card card = {"", ""};
  char line[256], minor[16] = "";
  FILE* const file = fopen(path, "re");
  if (file == NULL) return;
  while (fgets(line, sizeof line, file) != NULL) {
    sscanf(line, "GPU UUID: %63s", card.uuid);
    sscanf(line, "Bus Location: %31s", card.address);
    sscanf(line, "Device Minor: %15s", minor);
  }
  fclose(file);
  snprintf(line, sizeof line, "/dev/nvidia%s", minor);
  // Nothing drives the fake devices, so a permitted one fails with ENXIO.
  const int fd = open(line, O_RDWR | O_CLOEXEC);
  if ((fd >= 0 || errno == ENXIO) && card_count < kMaxCards) cards[card_count++] = card;
  if (fd >= 0) close(fd);
}

static const struct Card* card_named(const char* name, size_t length) {
  for (int i = 0; i < card_count; ++i) {
    char ordinal[16];
    snprintf(ordinal, sizeof ordinal, "%d", i);
    const char* const own = name[0] == 'G' ? cards[i].uuid : ordinal;
    if (strlen(own) == length && strncmp(own, name, length) == 0) return &cards[i];
  }
  return NULL;
}

int cuInit(unsigned flags) {
  glob_t found = {0};
  if (flags != 0 || glob("/proc/driver/nvidia/gpus/*/information", 0, NULL, &found) != 0) return 1;
  for (size_t i = 0; i < found.gl_pathc; ++i) add_card(found.gl_pathv[i]);
  globfree(&found);
  const char* list = getenv("CUDA_VISIBLE_DEVICES");
  while (list == NULL && visible_count < card_count) {
    visible[visible_count] = &cards[visible_count];
    ++visible_count;
  }
  while (list != NULL && visible_count < kMaxCards) {  // an unknown name ends the list
    const size_t length = strcspn(list, ",");
    if ((visible[visible_count] = card_named(list, length)) == NULL) break;
    ++visible_count;
    list = list[length] == ',' ? list + length + 1 : NULL;
  }
  return 0;
}

int cuDeviceGetCount(int* count) {
  *count = visible_count;
  return 0;
}

int cuDeviceGetPCIBusId(char* address, int size, int device) {
  if (device < 0 || device >= visible_count) return kInvalidDevice;
  snprintf(address, (size_t)size, "%s", visible[device]->address);
  return 0;
}

// Unlike the real function, this one returns the UUID as text, in 64 bytes.
int cuDeviceGetUuid(char* uuid, int device) {
  if (device < 0 || device >= visible_count) return kInvalidDevice;
  snprintf(uuid, sizeof visible[device]->uuid, "%s", visible[device]->uuid);
  return 0;
}
