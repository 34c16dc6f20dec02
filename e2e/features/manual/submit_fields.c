// submit_fields NAME JSON...: submits `true` with these fields through the C API, and prints the
// job's ID or the refusal.
#include <stdio.h>
#include <xce/client.h>
#include <xce/convenience.h>
#include <xce/fields.h>

static int submit(xcecli_ctx_t ctx, int count, char** words, xce_submitted_t* submitted) {
  const char* command[] = {"true"};
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  spec.args = command;
  spec.nargs = 1;
  xce_fields_t* const fields = xce_fields_new();
  int status = xcecli_start(ctx);
  for (int i = 0; i + 1 < count && status >= 0; i += 2)
    status = xce_fields_set_json(fields, words[i], words[i + 1]);
  if (status >= 0) status = xcecli_jobsub_here(ctx, &spec, fields, submitted);
  xce_free_fields(fields);
  return status;
}

int main(int argc, char** argv) {
  xce_client_config_t config;
  xcecli_ctx_t ctx = NULL;
  if (xce_client_config_load(&config) < 0 || xcecli_ctx_init(&ctx, &config) < 0) return 2;
  xce_submitted_t submitted;
  const int status = submit(ctx, argc - 1, argv + 1, &submitted);
  if (status >= 0) {
    printf("%llu\n", (unsigned long long)submitted.job);
  } else {
    xce_error_t error;
    xcecli_last_error(&error);
    puts(error.message);
  }
  xcecli_ctx_free(ctx);
  return status < 0;
}
