# Alerts for the /metrics of XCE's controllers and API servers: name this file under rule_files. One Prometheus job is one cluster.
groups:
  - name: xce
    rules:
      - alert: XceNoPrimary
        # absent() misses a silent cluster while another one reports, which the last line covers for a day.
        expr: >-
          max by (job) (xce_raft_role{role="leader"}) == 0 or absent(xce_raft_role) or
          (max by (job) (up) and on (job) max_over_time(xce_raft_role{role="leader"}[1d]) unless on (job) xce_raft_role and on () xce_raft_role)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No controller is the primary: nothing is submitted or started. Running jobs go on."
          description: "Start a majority of the controllers. xce cluster status says what each one does."
      - alert: XceControllerAway
        expr: xce_raft_peer_connected == 0 and on (job, instance) (xce_raft_role{role="leader"} == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The primary does not reach controller {{ $labels.peer }}."
          description: "Start it, or run xce cluster replace {{ $labels.peer }}, before a second one fails."
      - alert: XceDiskFailed
        expr: xce_disk_ok == 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has failed or is full."
          description: "xce cluster status names the file and the way out."
      - alert: XceStateDiffers
        expr: increase(xce_state_mismatches_total[1h]) > 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has seen that the states of the controllers differ."
          description: "xce cluster status names the controller."
      - alert: XceTrouble
        expr: xce_trouble == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks memory, cannot write snapshots, or sees a wrong clock."
          description: "xce cluster status says which."
      - alert: XceAlarm
        expr: xce_alarms > 0
        for: 0s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised the alarm {{ $labels.code }}."
          description: "xce doctor says what is wrong and what to do."
      - alert: XceNoScheduler
        expr: xce_scheduler_active == 0 and on (job, instance) (xce_raft_role{role="leader"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No scheduler is active: no job starts."
          description: "Start xce-scheduler on any machine."
      - alert: XceHostsUnreachable
        expr: xce_hosts{state=~"unreachable|gone"} > 0 and on (job, instance) (xce_raft_role{role="leader"} == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} hosts are {{ $labels.state }}."
          description: "xce hosts lists them."
      - alert: XceHostsDrained
        expr: xce_hosts{state="drained"} > 0 and on (job, instance) (xce_raft_role{role="leader"} == 1)
        for: 12h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} hosts are drained."
          description: "xce hosts lists them with their reasons, and xce undrain returns them to service."
      - alert: XceGpusIdle
        expr: >-
          max by (job, queue, account) (xce_busy_gpus) < 0.1 * max by (job, queue, account) (xce_measured_gpus)
        for: 2h
        labels: {severity: info}
        annotations:
          summary: "Account '{{ $labels.account }}' uses less than a tenth of its GPUs in queue {{ $labels.queue }}."
          description: "xce job shows the GPU use of a job, and xce report --efficiency that of each user."
      - alert: XceCertificateExpires
        # Machines renew their own four months ahead.
        expr: >-
          min by (job, role) (xce_certificate_expiry_timestamp_seconds{role!="user"} > 0) - time() < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A {{ $labels.role }}'s certificate has not been renewed, and ends within 30 days."
          description: "Run xce pki renew on its machine, or revoke it if the machine is retired."
      - alert: XceNoBackup
        expr: time() - max by (job) (xce_last_backup_timestamp_seconds) > 86400
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "No backup has been taken for two days."
          description: "Run xce cluster backup, and check the timer that should run it."
      - alert: XceGpusFailed
        expr: xce_gpus{health="failed"} > 0 and on (job, instance) (xce_raft_role{role="leader"} == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} GPUs are out of service."
          description: "xce hosts lists them with the evidence."
      - alert: XcePoolFailing
        expr: max by (job, pool) (xce_pool_error) == 1 and max by (job, pool) (max_over_time(xce_pool_backing_off[5m])) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} keeps failing to start hosts."
          description: "xce pools shows the error."
      - alert: XcePoolHostsNotStopping
        expr: max by (job, pool) (xce_pool_hosts{phase="stopping"}) > 0 and max by (job, pool) (xce_pool_error) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Pool {{ $labels.pool }} has an error, and {{ $value }} hosts that have not stopped and may still cost money."
          description: "xce pools shows the error."
      - alert: XceFrequentFailovers
        expr: max by (job) (increase(xce_raft_elections_total[15m])) > 5
        for: 0s
        labels: {severity: warning}
        annotations:
          summary: "The primary changes again and again."
          description: "Look at the disks of the controllers, and at the network between them."
      - alert: XceSlowDisk
        expr: histogram_quantile(0.99, rate(xce_disk_sync_seconds_bucket[5m])) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Writes of the log take {{ $value | humanizeDuration }} on {{ $labels.instance }}."
          description: "Give the controller a disk of its own."
