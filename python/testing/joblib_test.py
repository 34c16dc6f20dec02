#!/usr/bin/env -S python3 -B
"""The joblib backend, with the real joblib and scikit-learn."""

import importlib
import os
import threading
import time
import unittest

import joblib
from fixture import ClusterTest, wait_until
from sklearn.datasets import load_iris
from sklearn.model_selection import GridSearchCV
from sklearn.tree import DecisionTreeClassifier

importlib.import_module("xce.joblib")  # after `fixture`, which makes the package importable


class JoblibTest(ClusterTest):
    def test_grid_search_runs_unchanged_and_gives_the_same_scores(self):
        def search():
            def score(model, x, y):
                return {"right": model.score(x, y), "job": int(os.getenv("XCE_JOB_ID", 0))}

            model, grid = DecisionTreeClassifier(random_state=0), {"max_depth": [1, 3]}
            search = GridSearchCV(model, grid, cv=2, scoring=score, refit="right")
            return search.fit(*load_iris(return_X_y=True))

        here = search()
        for settings in ({}, {"max_workers": 1}):
            with joblib.parallel_backend("xce", folder=self.folder, **settings):
                there = search()
            self.assertEqual(there.best_params_, {"max_depth": 3})
            scores = [list(each.cv_results_["mean_test_right"]) for each in (here, there)]
            self.assertEqual(*scores)
            self.assertTrue(all(there.cv_results_["split0_test_job"] > 0))

    def test_results_keep_their_order_and_settings_reach_the_jobs(self):
        with joblib.parallel_backend("xce", folder=self.folder, cpus=2):
            with joblib.Parallel() as parallel:
                self.assertEqual(parallel(joblib.delayed(abs)(-n) for n in range(50)), [*range(50)])
                self.assertEqual(parallel([joblib.delayed(os.getenv)("XCE_CPUS")]), ["2"])

    def test_no_more_than_n_jobs_are_on_the_cluster_at_once(self):
        for pre_dispatch in ("2*n_jobs", "all"):
            name = f"limit-{len(pre_dispatch)}"
            with joblib.parallel_backend("xce", folder=self.folder, n_jobs=2, name=name):
                parallel = joblib.Parallel(pre_dispatch=pre_dispatch, batch_size=1)
                self.assertEqual(parallel(joblib.delayed(abs)(-n) for n in range(6)), [*range(6)])
            spans = [(job.submit_time, job.end_time) for job in self.client.jobs(name=name)]
            at_once = [sum(begin <= time < end for begin, end in spans) for time, _ in spans]
            self.assertEqual(len(spans), 6)
            self.assertLessEqual(max(at_once), 2)

    def test_waiting_batch_that_cannot_be_pickled_raises(self):
        calls = [joblib.delayed(id)(value) for value in (1, 2, threading.Lock(), 3)]
        with joblib.parallel_backend("xce", folder=self.folder, n_jobs=2):
            self.assertRaisesRegex(TypeError, "pickle", joblib.Parallel(batch_size=1), calls)

    def test_exception_is_raised_and_kills_the_other_jobs(self):
        with joblib.parallel_backend("xce", folder=self.folder), self.assertRaises(ValueError):
            joblib.Parallel()([joblib.delayed(int)("x"), joblib.delayed(time.sleep)(1000)])
        wait_until("no job is left", lambda: not self.client.jobs("active"))


if __name__ == "__main__":
    unittest.main()
