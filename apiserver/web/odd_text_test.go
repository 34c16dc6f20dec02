package web

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLongWordsDoNotWidenAPhonesPage(t *testing.T) {
	word := strings.Repeat("sample_", 20)
	cluster := newMock(6, 0)
	job := cluster.add(row{Name: word, User: "ann", State: "HELD", Reason: word})
	cluster.hosts[4]["drain_reason"] = word
	cluster.more = object{"hosts/node05": cluster.hosts[4]}
	for _, address := range []string{fmt.Sprint("?job=", job.ID), "?view=host&host=node05"} {
		p := browse(t, cluster, address, 390, 900)
		p.shows("#job .story", word)
		require.Equal(t, "true", p.script("document.documentElement.scrollWidth <= innerWidth"), address)
	}
}

func TestANameCannotReverseTheDigitsOfItsJobsID(t *testing.T) {
	cluster := newMock(6, 0)
	job := cluster.add(row{Name: "a\u202eb", User: "ann", State: "RUNNING", Start: &cluster.now,
		Hosts: []string{"node02"}})
	cluster.more = object{"hosts/node02": cluster.hosts[1]}
	for _, address := range []string{"", "?view=host&host=node02"} {
		p := browse(t, cluster, address, 1280, 900)
		link := fmt.Sprintf("a[href='?job=%d']", job.ID)
		p.shows(link, fmt.Sprint(job.ID))
		require.Equal(t, "true", p.script(fmt.Sprintf(`(() => {
			const text = document.querySelector(%q).lastChild, range = new Range();
			const leftOf = (at) => {
				range.setStart(text, at);
				range.setEnd(text, at + 1);
				return range.getBoundingClientRect().left;
			};
			return leftOf(text.length - 2) < leftOf(text.length - 1);
		})()`, link)), address)
	}
}
