package events

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func revisions(s *Subscription) (list []uint64, kinds []string) {
	for {
		select {
		case event, open := <-s.C:
			if !open {
				return
			}
			list, kinds = append(list, event.Revision), append(kinds, event.Kind)
		default:
			return
		}
	}
}

func TestSubscriberGetsWhatComesAfterIt(t *testing.T) {
	hub := &Hub{}
	hub.Publish(model.Event{Kind: "job", Revision: 1})
	s := hub.Subscribe(0, nil)
	hub.Publish(model.Event{Kind: "job", Revision: 2})
	hub.Publish(model.Event{Kind: "host", Revision: 2})
	got, kinds := revisions(s)
	require.Equal(t, []uint64{2, 2}, got)
	require.Equal(t, []string{"job", "host"}, kinds)
	s.Close()
	s.Close()
	require.Zero(t, hub.Subscribers())
}

func TestResumeRepeatsTheRevisionThatMayHaveBeenCut(t *testing.T) {
	hub := &Hub{}
	for _, revision := range []uint64{5, 6, 6, 7} {
		hub.Publish(model.Event{Kind: "job", Revision: revision})
	}
	got, kinds := revisions(hub.Subscribe(6, nil))
	require.Equal(t, []uint64{6, 6, 7}, got)
	require.NotContains(t, kinds, "gap")
}

func TestWhatIsForgottenCannotBeResumed(t *testing.T) {
	hub := &Hub{}
	require.Nil(t, hub.Subscribe(3, nil), "nothing is known yet")
	for revision := uint64(10); revision < 10+2*kept; revision++ {
		hub.Publish(model.Event{Kind: "job", Revision: revision})
	}
	require.Nil(t, hub.Subscribe(10, nil))
	require.Nil(t, hub.Subscribe(1<<40, nil), "of another life of the cluster")
	require.NotNil(t, hub.Subscribe(10+2*kept-3, nil))
	hub.Publish(model.Event{Kind: "gap", Revision: 10 + 2*kept})
	require.Nil(t, hub.Subscribe(10+2*kept-3, nil), "what came before a gap is not whole")
	require.NotNil(t, hub.Subscribe(10+2*kept, nil))
	require.Equal(t, uint64(10+2*kept), hub.Last())
}

func TestAWatchSeesWhatCameAfterARead(t *testing.T) {
	hub := &Hub{}
	require.Equal(t, []string{"gap"}, second(revisions(hub.Watch(5, nil))), "nothing is known yet")
	hub.Publish(model.Event{Kind: "gap", Revision: 10}) // joined
	w := hub.Watch(12, nil)                             // a read may be newer than the newest event
	require.Empty(t, second(revisions(w)))
	hub.Publish(model.Event{Kind: "job", Revision: 12})
	hub.Publish(model.Event{Kind: "job", Revision: 13})
	got, _ := revisions(w)
	require.Equal(t, []uint64{12, 13}, got)
	got, kinds := revisions(hub.Watch(11, nil))
	require.Equal(t, []uint64{12, 13}, got, "it came before the watch began")
	require.NotContains(t, kinds, "gap")
	require.Contains(t, second(revisions(hub.Watch(5, nil))), "gap")
	hub.Close()
	_, open := <-hub.Watch(13, nil).C
	require.False(t, open)
}

func TestSlowSubscriberIsToldOfAGap(t *testing.T) {
	hub := &Hub{}
	s := hub.Subscribe(0, nil)
	for revision := uint64(1); revision <= 2*behind; revision++ {
		hub.Publish(model.Event{Kind: "job", Revision: revision})
	}
	got, kinds := revisions(s)
	require.Len(t, got, behind+1)
	require.NotContains(t, kinds[:behind], "gap")
	require.Equal(t, "gap", kinds[behind], "although no later event was published")
	require.Equal(t, uint64(behind+1), got[behind], "the first revision that it missed")
	require.Equal(t, uint64(1), hub.Counts().Gaps)
	hub.Publish(model.Event{Kind: "job", Revision: 9999})
	got, kinds = revisions(s)
	require.Equal(t, []string{"job"}, kinds)
	require.Equal(t, []uint64{9999}, got)
}

// However much a watch reads between two bursts, the last thing that it gets is the newest event or a gap.
func TestAWatchThatMissesTheEndOfABurstGetsAGap(t *testing.T) {
	for read := range 5 {
		for burst := range 5 {
			hub := &Hub{}
			hub.Publish(model.Event{Kind: "job", Revision: 1})
			w := hub.Watch(1, nil)
			publish := func(count int) {
				for range count {
					hub.Publish(model.Event{Kind: "job", Revision: hub.Last() + 1})
				}
			}
			publish(2 * watchBehind)
			for range read {
				<-w.C
			}
			publish(burst)
			got, kinds := revisions(w)
			require.Contains(t, kinds, "gap")
			require.True(t, kinds[len(kinds)-1] == "gap" || got[len(got)-1] == hub.Last(), "read %d, burst %d", read, burst)
		}
	}
}

func TestCloseEndsStreams(t *testing.T) {
	hub := &Hub{}
	s := hub.Subscribe(0, nil)
	hub.Close()
	_, open := <-s.C
	require.False(t, open)
	s.Close()
	hub.Publish(model.Event{Kind: "job", Revision: 1})
	_, open = <-hub.Subscribe(7, nil).C
	require.False(t, open)
	_, open = <-hub.Subscribe(0, nil).C
	require.False(t, open)
}

func second(_ []uint64, kinds []string) []string { return kinds }

func TestAStreamFromAServerThatIsAheadWaitsForItsEvents(t *testing.T) {
	hub := &Hub{}
	hub.Publish(model.Event{Kind: "job", Revision: 10})
	go func() {
		time.Sleep(20 * time.Millisecond)
		for revision := uint64(11); revision <= 14; revision++ {
			hub.Publish(model.Event{Kind: "job", Revision: revision})
		}
	}()
	hub.CatchUp(13, time.Minute)
	got, _ := revisions(hub.Subscribe(13, nil))
	require.Equal(t, uint64(13), got[0])
	hub.CatchUp(13, time.Minute) // known
	hub.CatchUp(3, time.Minute)  // too old
	hub.CatchUp(99, time.Millisecond)
	require.Nil(t, hub.Subscribe(99, nil))
	(&Hub{}).CatchUp(99, time.Minute) // nothing is known yet
}

// flood pushes events of one kind as the backend does, in one second, and counts those that it encodes.
func flood(hub *Hub, kind string, count int) (encoded int) {
	for range count {
		event := model.Event{Kind: kind, Revision: hub.Last() + 1}
		if !hub.Skips(&event, time.Unix(100, 0)) {
			hub.Publish(event)
			encoded++
		}
	}
	return encoded
}

func TestAFloodThatNobodyReadsBecomesAGap(t *testing.T) {
	hub := &Hub{}
	require.Equal(t, kept, flood(hub, "job", kept+1))
	require.Nil(t, hub.Subscribe(kept, nil), "a stream cannot resume across it")
	resumed := hub.Subscribe(kept+1, nil)
	require.Equal(t, []string{"gap"}, second(revisions(resumed)))
	for range 3 {
		require.Equal(t, kept, flood(hub, "job", kept), "a subscriber gets every event")
		require.Len(t, second(revisions(resumed)), kept)
	}
	resumed.Close()
	require.False(t, hub.Skips(&model.Event{Kind: "job"}, time.Unix(101, 0)), "in the next second")
}

func TestAFloodOfOtherEventsIsNotEncodedForASubscriber(t *testing.T) {
	hub := &Hub{}
	flood(hub, "job", kept)
	hosts := func(outline *model.Event) bool { return outline.Kind == "host" }
	stream, watch := hub.Subscribe(0, hosts), hub.Watch(kept, hosts)
	require.Zero(t, flood(hub, "job", 10*kept))
	require.Equal(t, 1, flood(hub, "host", 1))
	require.Equal(t, 1, flood(hub, "gap", 1))
	require.Equal(t, []string{"host", "gap"}, second(revisions(stream)))
	require.Equal(t, []string{"host", "gap"}, second(revisions(watch)))
	require.Contains(t, second(revisions(hub.Watch(kept, nil))), "gap", "a later watch has missed them")
}

func TestEventsThatASlowSubscriberWouldMissAreNotEncoded(t *testing.T) {
	hub := &Hub{}
	slow := hub.Subscribe(0, nil)
	require.Equal(t, behind+1+kept, flood(hub, "job", 10*kept))
	require.Equal(t, "gap", second(revisions(slow))[behind])
	require.Equal(t, 1, flood(hub, "job", 1), "it has caught up")
}

func TestAWatchSeesEveryChangeOfALargeEntry(t *testing.T) {
	first := func(hub *Hub) string {
		_, kinds := revisions(hub.Watch(7, nil))
		require.NotEmpty(t, kinds)
		return kinds[0]
	}
	early := model.Event{Kind: "job", Revision: 7, Job: &model.Job{ModifyIndex: 8}}
	hub := &Hub{}
	hub.Publish(early)
	require.Equal(t, "job", first(hub))
	for range kept {
		hub.Publish(model.Event{Kind: "host", Revision: 7})
	}
	require.Equal(t, "gap", first(hub), "the event has left the hub")

	hub = &Hub{}
	for range kept + 1 {
		hub.Skips(&early, time.Unix(1, 0))
	}
	require.Equal(t, "gap", first(hub), "the event was skipped")
	_, kinds := revisions(hub.Watch(8, nil))
	require.Empty(t, kinds)
}
