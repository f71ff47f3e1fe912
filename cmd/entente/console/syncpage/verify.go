package syncpage

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/cmd/entente/console/mapping"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// verification sums up the last verifications of a sync's systems.
type verification struct {
	Tone web.Tone
	Text string
	// At is when the oldest of them finished, or nil.
	At      *timestamppb.Timestamp
	Running bool
	// Details has the agent's messages about what has failed or was not compared.
	Details []string
	// scans has the verification of each system.
	scans []*adminv1.Scan
}

func unavailableVerification(err error) verification {
	return verification{Tone: web.ToneWait, Text: "The last verification is unavailable.", Details: []string{web.ErrorText(err)}}
}

// loadVerification reuses a summary until the scans change, because the page refreshes itself, and counting reads all findings.
func (p *pages) loadVerification(ctx context.Context, s *mapping.Sync) verification {
	all, err := p.api.Verifications(ctx, s.Name)
	if err != nil {
		return unavailableVerification(err)
	}
	cached, _ := p.verifications.Load(s.Name)
	if v, ok := cached.(verification); ok && slices.EqualFunc(v.scans, all, func(a, b *adminv1.Scan) bool { return proto.Equal(a, b) }) {
		return v
	}
	pairs := &display.Pairs{}
	if !slices.ContainsFunc(all, admin.IsOpenScan) {
		pairs, err = display.CountPairs(ctx, lists.Map(all, func(scan *adminv1.Scan) display.Verification {
			return display.Verification{Scan: scan, Agent: p.api}
		}))
		if err != nil {
			return unavailableVerification(err)
		}
	}
	v := summarizeVerifications(all, pairs, s.Names)
	v.scans = all
	p.verifications.Store(s.Name, v)
	return v
}

func summarizeVerifications(all []*adminv1.Scan, pairs *display.Pairs, n *names.Names) (v verification) {
	var done, total uint32
	var uncompared []string
	var failure string
	for _, one := range all {
		done, total = done+one.Done, total+max(one.Done, one.Total)
		for _, text := range one.Uncompared {
			text, _, _ = strings.Cut(text, tables.FollowAdvice) // the page has a button for that
			uncompared = append(uncompared, text)
		}
		switch one.State {
		case adminv1.Scan_STATE_SKIPPED:
		case adminv1.Scan_STATE_RUNNING, adminv1.Scan_STATE_PAUSED:
			v.Running = true
		case adminv1.Scan_STATE_DONE:
			if v.At == nil || one.Finished.AsTime().Before(v.At.AsTime()) {
				v.At = one.Finished
			}
		case adminv1.Scan_STATE_FAILED:
			failure, v.Details = "The last verification of "+n.System(one.System)+" failed.", append(v.Details, one.ErrorMessage)
		default:
			failure = "The last verification of " + n.System(one.System) + " was canceled."
		}
	}
	if v.Text = pairs.String(); len(uncompared) > 0 {
		v.Text, v.Details = v.Text+" Not everything was compared.", append(v.Details, uncompared...)
	}
	switch {
	case len(all) == 0:
		v.Tone, v.Text = web.ToneWait, "Not verified yet. Verifying compares both sides, and changes nothing."
	case v.Running:
		v.Tone, v.Text, v.At = web.ToneInfo, "Verifying: "+web.Number(100*uint64(done)/uint64(max(total, 1)))+"% done.", nil
	case failure != "":
		v.Tone, v.Text, v.At = web.ToneWarn, failure, nil
	case pairs.Differing+pairs.Missing+pairs.Unreadable > 0, len(uncompared) > 0:
		v.Tone = web.ToneWarn
	case pairs.Waiting > 0:
		v.Tone = web.ToneInfo
	default:
		v.Tone = web.ToneOK
	}
	return v
}

func (p *pages) verify(r *web.Request, s *mapping.Sync) (web.Response, error) {
	if _, err := p.api.StartScan(r.Ctx, &adminv1.StartScanRequest{Kind: adminv1.Scan_KIND_VERIFY, Name: s.Name}); err != nil {
		return web.RedirectError(s.Path()+"/records", err), nil
	}
	return web.Redirect(s.Path()+"/records", ""), nil
}
