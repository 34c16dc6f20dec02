// Makes a scheduler follow the scheduling settings in the cluster's configuration.
//
// A pipeline keeps the settings with which it was made. When the cluster has others, it ends before
// it decides with the old ones, and its owner makes a new one.
#ifndef XCE_SCHEDULER_PIPELINE_CLUSTER_SETTINGS_H_
#define XCE_SCHEDULER_PIPELINE_CLUSTER_SETTINGS_H_

#include <mutex>
#include <utility>

#include "common/base/log.h"
#include "libxce/client/link.h"
#include "model/configuration/scheduling.h"
#include "scheduler/pipeline/pipeline.h"

namespace xce::sched {

OrderSettings order_settings_of(const Scheduling& settings);

// All functions may be called from any thread.
class ClusterSettings {
 public:
  // `initial` applies while the cluster has none. With `stores_initial`, it becomes the cluster's.
  ClusterSettings(Scheduling initial, bool stores_initial, LogFn log)
      : current_(std::move(initial)), has_initial_(stores_initial), log_(std::move(log)) {}

  // Gives the options of the next pipeline the current settings. This object must outlive it.
  void configure(PipelineOptions* options);
  // Whether the pipeline that was configured last has ended, or will end, for other settings.
  bool have_changed() const;
  // Offers the initial settings to a cluster that has none. Call it regularly once the pipeline is
  // ready, because a cluster refuses them until its upgrade is complete.
  void store_initial(client::Link* link);

 private:
  bool accept(const Scheduling& stored);

  mutable std::mutex mutex_;
  Scheduling current_;
  bool has_initial_;  // that the cluster lacks, as far as is known
  bool have_changed_ = false;
  const LogFn log_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_CLUSTER_SETTINGS_H_
