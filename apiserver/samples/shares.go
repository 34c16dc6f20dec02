package samples

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"math"
	"slices"
)

const (
	sharesKept = 8    // names per sample
	sharePages = 10   // of running jobs, per sample
	shareRows  = 1000 // per page
)

// Share is what the running jobs of one user or account hold.
type Share struct {
	Name string  `json:"name"`
	CPUs float64 `json:"cpus"`
	GPUs float64 `json:"gpus"`
}

type shareSums map[string]Share

func (sums shareSums) add(name string, cpus, gpus float64) {
	sums[name] = Share{name, sums[name].CPUs + cpus, sums[name].GPUs + gpus}
}

// largest returns the biggest shares, followed by the sum of the others under an empty name.
// A share's size is the larger of its fractions of all CPUs and of all GPUs.
func (sums shareSums) largest() []Share {
	var total Share
	for _, one := range sums {
		total.CPUs += one.CPUs
		total.GPUs += one.GPUs
	}
	size := func(one Share) float64 { return max(one.CPUs/max(1, total.CPUs), one.GPUs/max(1, total.GPUs)) }
	var out []Share
	var rest Share
	for _, one := range slices.SortedFunc(maps.Values(sums), func(a, b Share) int {
		return cmp.Or(cmp.Compare(size(b), size(a)), cmp.Compare(a.Name, b.Name))
	}) {
		if one.Name != "" && len(out) < sharesKept {
			out = append(out, one)
		} else {
			rest.CPUs += one.CPUs
			rest.GPUs += one.GPUs
		}
	}
	if rest != (Share{}) {
		out = append(out, rest)
	}
	for i := range out {
		out[i].CPUs, out[i].GPUs = math.Round(out[i].CPUs*100)/100, math.Round(out[i].GPUs*100)/100
	}
	return out
}

// meanShares weights each sample by its duration.
func meanShares(samples []Sample, of func(Sample) []Share) []Share {
	seconds := 0.0
	for _, one := range samples {
		seconds += float64(max(1, one.Seconds))
	}
	sums := shareSums{}
	for _, one := range samples {
		weight := float64(max(1, one.Seconds)) / seconds
		for _, share := range of(one) {
			sums.add(share.Name, share.CPUs*weight, share.GPUs*weight)
		}
	}
	return sums.largest()
}

// lookAtShares adds up the allocations of the first 10,000 running jobs. Steps are part of their job.
func lookAtShares(ctx context.Context, ask Ask) (users, accounts []Share, err error) {
	byUser, byAccount := shareSums{}, shareSums{}
	var after uint64
	for range sharePages {
		var page struct {
			Jobs []struct {
				User, Account string
				StepOf        uint64 `json:"step_of"`
				Allocations   []struct {
					CPUs     float64
					Gres     map[string]float64
					Fraction float64 `json:"gpu_fraction"`
				}
			}
			Next uint64 `json:"next_after_id"`
		}
		text, err := ask(ctx, "joblist", map[string]any{"states": []string{"STARTING", "RUNNING", "SUSPENDED"}, "limit": shareRows, "after_id": after})
		if err == nil {
			err = json.Unmarshal(text, &page)
		}
		if err != nil {
			return nil, nil, err
		}
		for _, job := range page.Jobs {
			if job.StepOf != 0 {
				continue
			}
			for _, held := range job.Allocations {
				heldGPUs := cmp.Or(held.Fraction, gpus(held.Gres))
				byUser.add(job.User, held.CPUs, heldGPUs)
				if job.Account != "" {
					byAccount.add(job.Account, held.CPUs, heldGPUs)
				}
			}
		}
		if after = page.Next; after == 0 {
			break
		}
	}
	return byUser.largest(), byAccount.largest(), nil
}
