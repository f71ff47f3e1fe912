package rig

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestCheck(t *testing.T) {
	var w IdleWatch
	for _, step := range []struct {
		name          string
		now, polled   int64
		head          uint64
		reads, writes uint32
		idle          bool
	}{
		{name: "first status", now: 10, polled: 10},
		{name: "no recent poll", now: 14, polled: 11},
		{name: "read in progress", now: 15, polled: 15, reads: 1},
		{name: "the read found nothing", now: 16, polled: 15, idle: true},
		{name: "op between two statuses", now: 17, polled: 17, head: 1},
		{name: "write in progress", now: 21, polled: 21, head: 1, writes: 1},
		{name: "soon after the write", now: 24, polled: 24, head: 1},
		{name: "quiet again", now: 25, polled: 24, head: 1, idle: true},
	} {
		err := w.Check(time.Unix(step.now, 0), 4*time.Second, &adminv1.AgentStatus{
			Pacts:   []*adminv1.PactStatus{{Cursor: step.head, Head: step.head}},
			Systems: []*adminv1.SystemStatus{{LastPoll: timestamppb.New(time.Unix(step.polled, 0)), PendingReads: step.reads, PendingWrites: step.writes}},
		})
		if (err == nil) != step.idle {
			t.Errorf("%s: %v", step.name, err)
		}
	}
}
