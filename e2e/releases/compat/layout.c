/* Detects a library whose structs differ from those of the headers that this was compiled with.
 * Every struct that the library fills in lies before guard bytes, and every array that it reads or
 * returns has several items. Prints "ok", or the failed check.
 *   layout HOST:PORT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "xce/client.h"
#include "xce/cluster.h"

#define CHECK(condition)                                                   \
  do {                                                                     \
    if (!(condition)) {                                                    \
      printf("%s:%d: check failed: %s\n", __FILE__, __LINE__, #condition); \
      exit(1);                                                             \
    }                                                                      \
  } while (0)

enum { kSlotBytes = 16384, kSlots = 16, kGuard = 0xAA, kItems = 3 };

static _Alignas(max_align_t) unsigned char slots[kSlots][kSlotBytes];
static size_t used_bytes[kSlots];
static int nslots;

/* Memory for one struct. It and the bytes after it are filled with kGuard. */
static void* guarded(size_t size) {
  CHECK(nslots < kSlots && size < kSlotBytes);
  memset(slots[nslots], kGuard, kSlotBytes);
  used_bytes[nslots] = size;
  return slots[nslots++];
}

static void check_guards(void) {
  for (int slot = 0; slot < nslots; ++slot)
    for (size_t i = used_bytes[slot]; i < kSlotBytes; ++i) CHECK(slots[slot][i] == kGuard);
}

static xcecli_ctx_t connect_to(const char* masters) {
  xce_cluster_config_t* cluster = guarded(sizeof *cluster);
  xce_client_config_t* config = guarded(sizeof *config);
  xce_hello_t* hello = guarded(sizeof *hello);
  xcecli_ctx_t ctx = NULL;
  xce_client_config_init(config);
  CHECK(xce_parse_peers(masters, cluster, NULL, 0) == 0);
  CHECK(xce_cluster_config_to_client_config(cluster, config) == 0);
  CHECK(xcecli_ctx_init(&ctx, config) == 0 && xcecli_start(ctx) == 0);
  CHECK(xcecli_hello(ctx, hello) == 0 && hello->node_id == 1);
  return ctx;
}

static void check_jobs(xcecli_ctx_t ctx) {
  const char* const args[] = {"true"};
  const xce_gres_t gres[] = {{.name = "gpu", .count = 2}};
  xce_job_spec_t* spec = guarded(sizeof *spec);
  xce_submitted_t* submitted = guarded(sizeof *submitted);
  xce_dependency_t* after = guarded(kItems * sizeof *after);
  uint64_t ids[kItems];
  for (int i = 0; i < kItems; ++i) {
    xce_job_spec_init(spec);
    spec->args = args;
    spec->nargs = 1;
    spec->hold = true;
    spec->gres = gres;
    spec->ngres = 1;
    spec->dependencies = after; /* on all jobs before it */
    spec->ndependencies = (size_t)i;
    spec->options.command = "near the end of the spec";
    CHECK(xcecli_jobsub(ctx, spec, submitted) == 0 && submitted->count == 1);
    ids[i] = submitted->job;
    after[i] = (xce_dependency_t){.kind = XCE_DEP_AFTERANY, .job = ids[i], .delay_s = 7};
  }

  xce_job_filter_t* filter = guarded(sizeof *filter);
  *filter = (xce_job_filter_t){.ids = ids, .nids = kItems, .full = true};
  xce_job_page_t* page = NULL;
  CHECK(xcecli_joblist(ctx, filter, &page) == 0 && page->njobs == kItems);
  for (size_t i = 0; i < kItems; ++i) {
    const xce_job_t* job = &page->jobs[i];
    CHECK(job->id == ids[i] && job->state == XCE_JOB_HELD && job->tasks == 1);
    CHECK(strcmp(job->spec.options.command, spec->options.command) == 0);
    CHECK(job->spec.ngres == 1 && job->spec.gres[0].count == 2 && job->spec.ndependencies == i);
    for (size_t k = 0; k < i; ++k)
      CHECK(job->spec.dependencies[k].job == ids[k] && job->spec.dependencies[k].delay_s == 7);
  }
  xce_free_job_page(page);
  CHECK(xcecli_jobctrl(ctx, ids, kItems, XCE_JOBCTRL_KILL, 0, false) == kItems);

  xce_error_t* error = guarded(sizeof *error);
  spec->queue = "missing";
  CHECK(xcecli_jobsub(ctx, spec, submitted) < 0);
  xcecli_last_error(error);
  CHECK(error->outcome == XCE_NOT_APPLIED && error->why == XCE_WHY_BAD_QUEUE);
}

static void check_queues_and_hosts(xcecli_ctx_t ctx) {
  xce_queue_t* queue = guarded(sizeof *queue);
  *queue = (xce_queue_t){.name = "layout", .max_nodes = 9};
  CHECK(xcecli_queuectrl(ctx, XCE_QUEUE_CREATE, queue) == 0);
  xce_queue_t* queues = NULL;
  size_t n = 0;
  CHECK(xcecli_queuelist(ctx, &queues, &n) == 0 && n == 2);
  CHECK(queues[0].is_default && strcmp(queues[1].name, "layout") == 0 && queues[1].max_nodes == 9);
  xce_free_queues(queues, n);
  CHECK(xcecli_queuectrl(ctx, XCE_QUEUE_REMOVE, queue) == 0);

  xce_host_t* hosts = NULL;
  CHECK(xcecli_workerlist(ctx, &hosts, &n) == 0 && n == 1);
  CHECK(hosts[0].attrs.cpus == 4 && hosts[0].state == XCE_HOST_UP && hosts[0].joined_ms > 0);
  xce_free_hosts(hosts, n);
}

int main(int argc, char** argv) {
  CHECK(argc == 2);
  xcecli_ctx_t ctx = connect_to(argv[1]);
  check_jobs(ctx);
  check_queues_and_hosts(ctx);
  xcecli_ctx_free(ctx);
  check_guards();
  puts("ok");
  return 0;
}
