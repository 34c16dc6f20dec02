// A service behind the API server, beside nginx as a proxy for the same replica. The replica is a
// second nginx with a fixed answer, and wrk makes the load.
#include <unistd.h>

#include <fstream>
#include <optional>
#include <regex>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench.h"
#include "e2e/framework/run.h"
#include "libxce/client/operations.h"
#include "libxce/client/services.h"

namespace xce::bench {
namespace {

constexpr char kWrk[] = "/usr/bin/wrk";
constexpr int kServiceConnections = 64;

std::string nginx_settings(const std::string& name, unsigned workers, const std::string& http) {
  std::string text = absl::StrCat("daemon off; pid ", name, ".pid; worker_processes ", workers,
                                  "; events {} http { access_log off; keepalive_requests 1000000;");
  for (const char* kind : {"client_body", "proxy", "fastcgi", "uwsgi", "scgi"})
    absl::StrAppend(&text, " ", kind, "_temp_path ", name, "-", kind, ";");
  return absl::StrCat(text, " ", http, " }");
}

// Returns the service once its replica is ready.
std::optional<ServiceRecord> serve_fixed_answer(Client* client, const std::string& nginx,
                                                const std::string& dir) {
  JobBody body;
  body.script = absl::StrCat(
      "#!/bin/sh\necho \"",
      nginx_settings("replica", 1, "server { listen $PORT; location / { return 200 hello; } }"),
      "\" > replica.conf\nexec ", nginx, " -e stderr -p \"$PWD\" -c replica.conf\n");
  JobSpec spec;
  spec.name = "bench";
  spec.work_dir = dir;
  spec.body = std::make_shared<const JobBody>(std::move(body));
  std::vector<ServiceRecord> all;
  const auto is_ready = [&] {
    return client::services(client->ctx(), &all) >= 0 && !all.empty() && !all[0].replicas.empty() &&
           all[0].replicas[0].phase == ReplicaPhase::kReady;
  };
  if (client::write(client->ctx(), client::service_definition(spec, {})) < 0 ||
      !wait_until(is_ready, milliseconds(30000)))
    return std::nullopt;
  return all[0];
}

struct HttpLoad {
  double requests_per_s = 0, median_us = 0;
};

HttpLoad load_with_wrk(Run* run, std::vector<std::string> target, int connections) {
  const int seconds = run->settings.pick(2, 5, 15);
  target.insert(target.begin(),
                {"--latency", "-t1", absl::StrCat("-c", connections), absl::StrCat("-d", seconds)});
  const std::string out = e2e::run(kWrk, target).out;
  std::smatch found;
  if (absl::StrContains(out, "Non-2xx") || absl::StrContains(out, "Socket errors") ||
      !std::regex_search(out, found, std::regex(R"(50% +([\d.]+)(us|ms)[^]*sec: +([\d.]+)\nT)"))) {
    run->failed("wrk: " + out);
    return {1, 0};
  }
  return {std::stod(found[3]), std::stod(found[1]) * (found[2] == "ms" ? 1000 : 1)};
}

void add_service_rows(Run* run, const std::vector<std::string>& through_xce,
                      const std::vector<std::string>& through_nginx,
                      const std::vector<std::string>& direct) {
  Row rate;
  rate.id = "service";
  rate.what = "requests to a service, 64 connections";
  rate.value = load_with_wrk(run, through_xce, kServiceConnections).requests_per_s;
  rate.unit = "/s";
  const double of_nginx = load_with_wrk(run, through_nginx, kServiceConnections).requests_per_s;
  rate.beside = absl::StrFormat("nginx as the proxy, %.0f /s", of_nginx);
  rate.ratio = rate.value / of_nginx;
  rate.target = ">= 0.5 x";
  rate.met = *rate.ratio >= 0.5;
  rate.bound = "CPU time: the load, the proxy and the replica share the cores";
  run->report.add(std::move(rate));

  const double direct_us = load_with_wrk(run, direct, 1).median_us;
  Row latency;
  latency.id = "service-latency";
  latency.what = "latency that the API server adds to a request (p50)";
  latency.value = (load_with_wrk(run, through_xce, 1).median_us - direct_us) / 1000;
  latency.unit = "ms";
  latency.beside = "nginx adds " + ms(load_with_wrk(run, through_nginx, 1).median_us - direct_us);
  run->report.add(std::move(latency));
}

}  // namespace

void service_beside_nginx(Run* run) {
  if (!run->settings.wants({"service"})) return;
  if (access(kWrk, X_OK) != 0)
    return run->report.skip("service", "a service", "not installed: apt-get install wrk");
  const e2e::Finished fetched = e2e::run("bench/fetch_nginx.sh", {});
  if (fetched.code != 0)
    return run->report.skip("service", "a service", "cannot fetch nginx: " + fetched.err);
  note("a service behind the API server, and behind nginx");
  ClusterOptions options;
  options.workers = options.schedulers = 1;
  options.apiserver = true;
  const std::unique_ptr<Cluster> cluster = run->cluster(options);
  if (cluster == nullptr) return;
  const std::string dir = cluster->dir();
  const auto service = serve_fixed_answer(run->client(cluster.get()).get(), fetched.out, dir);
  if (!service) return run->failed("the service did not become ready");

  const std::string replica = absl::StrCat("127.0.0.1:", service->replicas[0].port);
  const std::string proxy = absl::StrCat("127.0.0.1:", e2e::free_port());
  std::ofstream(dir + "/proxy.conf") << nginx_settings(
      "proxy", std::thread::hardware_concurrency(),
      absl::StrCat("upstream replica { server ", replica, "; keepalive 256; } server { listen ",
                   proxy,
                   "; location / { proxy_pass http://replica; proxy_http_version 1.1; "
                   "proxy_set_header Connection ''; } }"));
  e2e::Process nginx;
  const std::string pid_file = dir + "/proxy.pid";  // written once it listens
  if (!nginx
           .start({fetched.out, "-e", "stderr", "-p", dir, "-c", "proxy.conf"},
                  dir + "/logs/nginx.log")
           .ok() ||
      !wait_until([&] { return access(pid_file.c_str(), F_OK) == 0; }, milliseconds(10000)))
    return run->failed("nginx did not start");

  const auto target =
      [headers = std::vector<std::string>{"-H", "Host: " + service->label + ".localhost", "-H",
                                          "Authorization: Bearer " + cluster->api_token()}](
          const std::string& at) {
        std::vector<std::string> words = headers;
        words.push_back("http://" + at + "/");
        return words;
      };
  add_service_rows(run, target(cluster->api_address()), target(proxy), target(replica));
  nginx.terminate();
}

}  // namespace xce::bench
