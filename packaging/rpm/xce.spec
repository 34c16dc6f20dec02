# Packages a finished tree. packaging/rpm/build.sh defines xce_version, xce_tree and
# bundled_libraries, and derives the file lists from the Debian packages.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
# The bundled libraries are private. PMIx and the providers' Python are optional.
%global __provides_exclude_from ^/usr/(lib/xce|libexec/xce)/
%global __requires_exclude_from ^/usr/share/|^/usr/libexec/xce/providers/|/xce_pmix[.]so$
%global __requires_exclude ^(%{bundled_libraries})

# Installing starts nothing. An upgrade restarts a running daemon, and removal stops it.
%global with_systemd [ ! -d /run/systemd/system ] ||
%define stop_on_removal() [ "$1" != 0 ] || %{with_systemd} systemctl disable --now %1 || :
%define restart_on_upgrade() %{with_systemd} { systemctl daemon-reload; [ "$1" = 0 ] || systemctl try-restart %1; } || :

Name: xce
Version: %{xce_version}
Release: 1
Summary: Highly available batch scheduler: command line
# XCE has no license yet. third-party-licenses.txt covers what is linked into it.
License: NOASSERTION
Requires: xce-libs = %{version}-%{release}
Recommends: libxce0
Suggests: python3

%description
The xce command, the certificate service, the providers of pools, the manual and examples.

%package libs
Summary: Highly available batch scheduler: private libraries

%description libs
The third-party libraries that XCE's programs use, in a directory of their own.

%package controller
Summary: Highly available batch scheduler: controller
Requires: xce = %{version}-%{release}
Requires(post): /usr/bin/systemd-sysusers

%description controller
Controllers store the job queue. A cluster of three survives the failure of any one.

%package scheduler
Summary: Highly available batch scheduler: scheduler
Requires: xce = %{version}-%{release}
Requires(post): /usr/bin/systemd-sysusers
Recommends: curl
Recommends: python3
Suggests: ipmitool
Suggests: python3-boto3
Suggests: python3-kubernetes

%description scheduler
The scheduler decides where and when each job starts.

%package apiserver
Summary: Highly available batch scheduler: REST API and dashboard
Requires: xce = %{version}-%{release}
Requires(post): /usr/bin/systemd-sysusers

%description apiserver
The API server provides the REST API and the dashboard.

%package worker
Summary: Highly available batch scheduler: worker
Requires: xce = %{version}-%{release}
Suggests: pmix
Suggests: apptainer

%description worker
The worker runs jobs on its host. Upgrading it stops no job.

%package slurm
Summary: Highly available batch scheduler: Slurm commands
Requires: xce-libs = %{version}-%{release}

%description slurm
sbatch, srun, squeue and other Slurm commands, in /usr/lib/xce/slurm.

%package slurm-compat
Summary: Highly available batch scheduler: Slurm commands in /usr/bin
Requires: xce-slurm = %{version}-%{release}
Conflicts: slurm, slurm-ohpc, slurm-contribs, slurm-contribs-ohpc

%description slurm-compat
Links XCE's Slurm commands into /usr/bin, for programs that call them without a PATH.

%package -n libxce0
Summary: Highly available batch scheduler: client library
Requires: xce-libs = %{version}-%{release}

%description -n libxce0
The C library with which programs submit and watch jobs.

%package -n libxce-dev
Summary: Highly available batch scheduler: headers of the client library
Requires: libxce0 = %{version}-%{release}

%description -n libxce-dev
The headers and the pkg-config file of libxce.

%install
cp -al %{xce_tree}/. %{buildroot}

%post controller
systemd-sysusers xce-controller.conf
%post scheduler
systemd-sysusers xce-scheduler.conf
%post apiserver
systemd-sysusers xce-apiserver.conf
%post worker
# Makes logind read RemoveIPC=no. SIGHUP ends no session.
%{with_systemd} systemctl kill --kill-who=main --signal=HUP systemd-logind.service 2>/dev/null || :

%preun
%stop_on_removal xce-certificates.service
%preun controller
%stop_on_removal xce-backup.timer
%stop_on_removal xce-controller.service
%preun scheduler
%stop_on_removal xce-scheduler.service
%preun apiserver
%stop_on_removal xce-apiserver.service
%preun worker
%stop_on_removal xce-worker.service

%postun
%restart_on_upgrade xce-certificates.service
%postun controller
%restart_on_upgrade xce-controller.service
%postun scheduler
%restart_on_upgrade xce-scheduler.service
%postun apiserver
%restart_on_upgrade xce-apiserver.service
%postun worker
%restart_on_upgrade xce-worker.service
# Running jobs continue. Without its keeper, xce-jobs.service ends with the last of them.
if [ "$1" = 0 ] && [ -r /run/xce-jobs/keeper.pid ]; then
  keeper=$(cat /run/xce-jobs/keeper.pid)
  if grep -qsx xce-keeper "/proc/$keeper/comm"; then kill "$keeper" || :; fi
  # Without the unit's file, systemd no longer removes its RuntimeDirectory. The directory must stay
  # while jobs run, because a worker that is installed again needs it.
  systemd-run --quiet --collect --description='Remove /run/xce-jobs after the last job' sh -c '
    while systemctl show --property LoadState xce-jobs.service | grep -q not-found; do
      systemctl --quiet is-active xce-jobs.service || exec rm -rf /run/xce-jobs
      sleep 5
    done' || :
fi

%post -n libxce0 -p /sbin/ldconfig
%postun -n libxce0 -p /sbin/ldconfig

%files -f %{_sourcedir}/xce.files
%dir /usr/libexec/xce

%files libs
%dir /usr/lib/xce
/usr/lib/xce/private
%license /usr/share/licenses/xce

%files controller -f %{_sourcedir}/xce-controller.files
/usr/lib/sysusers.d/xce-controller.conf

%files scheduler -f %{_sourcedir}/xce-scheduler.files
/usr/lib/sysusers.d/xce-scheduler.conf

%files apiserver -f %{_sourcedir}/xce-apiserver.files
/usr/lib/sysusers.d/xce-apiserver.conf

%files worker -f %{_sourcedir}/xce-worker.files

%files slurm -f %{_sourcedir}/xce-slurm.files

%files slurm-compat -f %{_sourcedir}/xce-slurm-compat.files

%files -n libxce0 -f %{_sourcedir}/libxce0.files

%files -n libxce-dev -f %{_sourcedir}/libxce-dev.files
