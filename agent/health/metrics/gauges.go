package metrics

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core/model"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const prefix = "entente_agent_"

// descs has all results of desc.
var descs []*prometheus.Desc

// desc declares a metric that [Metrics] collects. It is called only while the package is initialized.
func desc(name, help string, labels ...string) *prometheus.Desc {
	d := prometheus.NewDesc(prefix+name, help, labels, nil)
	descs = append(descs, d)
	return d
}

// sample is the current value of a gauge. The series is absent while the value is NaN.
type sample struct {
	name  string
	value float64
	help  string
}

// gauges are metrics with the same labels, whose values are computed from a part of the agent's status.
type gauges[T any] struct {
	descs   []*prometheus.Desc
	samples func(*T) []sample
}

// newGauges declares the results of samples, which must have the same names for every status, including an empty one.
func newGauges[T any](samples func(*T) []sample, labels ...string) gauges[T] {
	return gauges[T]{lists.Map(samples(new(T)), func(s sample) *prometheus.Desc { return desc(s.name, s.help, labels...) }), samples}
}

func (g gauges[T]) collect(out sink, status *T, labels ...string) {
	for i, s := range g.samples(status) {
		out.gauge(g.descs[i], s.value, labels...)
	}
}

// sink receives the metrics of a scrape.
type sink chan<- prometheus.Metric

// gauge leaves out a value that is NaN.
func (s sink) gauge(d *prometheus.Desc, value float64, labels ...string) {
	if !math.IsNaN(value) {
		s <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
}

func (s sink) counter(d *prometheus.Desc, value uint64, labels ...string) {
	s <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(value), labels...)
}

// Label values come from the agent's configuration, from pacts that its site has signed, and from
// constants, so nobody else can add series.
var (
	agentGauges   = newGauges(agentSamples)
	pactGauges    = newGauges(pactSamples, "pact")
	partnerGauges = newGauges(partnerSamples, "pact", "partner")
	memberGauges  = newGauges(memberSamples, "pact", "site")
	systemGauges  = newGauges(systemSamples, "pact", "system")

	hubDesc           = desc("joined_hub_connected", "1 while the agent has a session with this hub. The first hub is named default.", "hub")
	stepsDesc         = desc("steps_total", "Events that the sync engine has committed.")
	holdsDesc         = desc("holds", "Holds that need an operator. pact is empty if the system is not running, and so is system for holds of no system.", "pact", "system")
	holdsByCodeDesc   = desc("holds_by_code", "The same holds, for each error code that has any.", "pact", "system", "code")
	inboxDesc         = desc("inbox_items", "Items of the inbox that need a person, for each kind that has any. pact is empty for an item that affects several or all.", "pact", "kind")
	partnerPausedDesc = desc("partner_paused", "1 while the partner has announced a pause.", "pact", "partner")
	memberLimitDesc   = desc("member_limit_bytes", "This agent's storage limit for another site.", "pact", "site")
	brakeDesc         = desc("brake_engaged", "1 while a brake is engaged or has waiting changes.", "pact", "system", "kind")
	backfillDesc      = desc("backfill_records", "Records of the newest backfill, resync or rebind, by state: done or waiting.", "pact", "system", "state")
	authFailedDesc    = desc("connection_auth_failed", "1 while a connection is paused because its credentials are rejected.", "connection")
	keptLogDesc       = desc("connection_kept_wal_bytes", "WAL that PostgreSQL keeps for the connection's replication slot, as last measured.", "connection")
	keptLogLimitDesc  = desc("connection_kept_wal_limit_bytes", "Size of the kept WAL at which the slot is dropped: the lower of max_wal_mb and max_slot_wal_keep_size.", "connection")
	deliveriesDesc    = desc("webhook_deliveries_total",
		"Webhook deliveries by result: accepted, signature, oversized, incomplete, malformed, rate_limited or unavailable.", "connection", "result")
	registeredDesc = desc("webhook_registered", "1 if the last attempt to register a system's webhook succeeded. Only with register: true.", "pact", "system")
)

func agentSamples(s *adminv1.AgentStatus) []sample {
	return []sample{
		{"ready", flag(s.Ready), "1 while /readyz passes."},
		{
			"hub_connected", slices.Min(lists.Map(admin.Hubs(s), hubConnected)),
			"1 while the agent has a session with the hub, or with each if it has several.",
		},
		{
			"hub_last_contact_timestamp_seconds", slices.Min(lists.Map(admin.Hubs(s), hubLastContact)),
			"Time of the last message from the hub. With several hubs, the earliest of these times. Absent until each has sent one.",
		},
	}
}

func pactSamples(p *adminv1.PactStatus) []sample {
	return []sample{
		{"conflicts_open", float64(p.Conflicts), "Open conflicts."},
		{"feed_alarms", float64(len(p.Alarms)), "Findings that the hub withholds changes or shows members different histories."},
		{
			"attestation_matched_timestamp_seconds", oldestMatch(p),
			"Time of the last matching attestation of the partner for which that is longest ago. Absent until each has matched. It does not advance in an idle pact.",
		},
		{"local_feed_bytes", localFeedBytes(p), "Size of the current versions that the agent has received from the hub, including its own."},
		{"outbox_ops", float64(p.Outbox), "Local ops that the feed does not include yet."},
		{
			"outbox_oldest_age_seconds", p.Lag.AsDuration().Seconds(),
			"How long the oldest local op has waited for the hub's acknowledgment, or 0.",
		},
		{
			"feed_behind_offsets", float64(p.Head - min(p.Head, p.Cursor)),
			"Distance from the agent's cursor to the last known head of the feed.",
		},
		{"reseeding", flag(p.Reseeding), "1 while the agent uploads its state to a hub that lost data. Edits wait meanwhile."},
		{"reseed_accepted_registers", float64(p.ReseedAccepted), "Registers that the hub accepted in the reseed of this epoch."},
		{
			"reseed_refused_registers", float64(p.ReseedRefused),
			"Registers that the hub refused in the reseed of this epoch. The agent keeps them.",
		},
		{
			"reseed_remaining_registers", float64(p.ReseedRemaining),
			"Upper bound of the registers that the reseed still has to upload.",
		},
	}
}

func partnerSamples(p *adminv1.PartnerStatus) []sample {
	return []sample{
		{
			"partner_connected", flag(p.Connected),
			"0 if no agent of the partner has reported to the hub for 30 seconds, else 1. Absent while this agent cannot ask the hub.",
		},
		{
			"partner_syncing", flag(p.Syncing),
			"0 if no agent of the partner has been able to sync for 30 seconds, else 1. Absent while this agent cannot ask the hub.",
		},
		{
			"partner_last_seen_timestamp_seconds", unix(p.LastSeen),
			"Time of the partner's last report to the hub. Absent if none is known, and while this agent cannot ask the hub.",
		},
	}
}

func memberSamples(m *adminv1.MemberStorage) []sample {
	return []sample{
		{"member_stored_bytes", float64(m.Bytes), "Size of the site's current versions in this agent's store."},
		{"member_dropping", flag(m.Dropping), "1 while this agent drops the site's ops because of its own storage limit."},
	}
}

func systemSamples(s *adminv1.SystemStatus) []sample {
	return []sample{
		{"system_up", flag(s.Up), "0 while the system refuses connections, hangs or reports server errors, else 1."},
		{"system_paused", flag(s.Pause != nil), "1 while an operator has paused the system."},
		{
			"pending_oldest_age_seconds", s.PendingAge.AsDuration().Seconds(),
			"How long the oldest change has waited to be applied, or 0. Held changes, bulk loads and paused systems do not count.",
		},
		{"linked_records", float64(s.Linked), "Shared records that are linked to a local record, including the detached ones."},
		{"detached_records", float64(s.Detached), "Linked records that no longer sync."},
		{"reads_waiting", float64(s.PendingReads), "Records that wait to be read or created."},
		{"writes_waiting", float64(s.PendingWrites), "Writes that are not confirmed yet."},
		{"writes_in_doubt", float64(s.InDoubt), "Writes whose outcome is unknown."},
		{
			"last_poll_timestamp_seconds", unix(s.LastPoll),
			"Time at which a poll of the system last completed. Absent before the first. For a write-only system, it does not show that the system is up.",
		},
		{"last_write_timestamp_seconds", unix(s.LastWrite), "Time of the last confirmed write to the system. Absent before the first since the start."},
		{"backfill_running", flag(s.Job.GetRunning()), "1 while a backfill, resync or rebind runs and is not paused."},
	}
}

func hubConnected(h *adminv1.UplinkStatus) float64   { return flag(h.GetConnected()) }
func hubLastContact(h *adminv1.UplinkStatus) float64 { return unix(h.GetLastContact()) }

func collectStatus(out sink, status *Status) {
	s := status.Agent
	pactOf := map[string]string{}
	for _, system := range s.Systems {
		pactOf[system.System] = system.Pact
	}
	out.counter(stepsDesc, s.Steps)
	agentGauges.collect(out, s)
	for _, h := range admin.Hubs(s) {
		out.gauge(hubDesc, hubConnected(h), cmp.Or(h.GetName(), admin.FirstHub))
	}
	collectHolds(out, status.Holds, pactOf)
	collectInbox(out, status.Inbox)
	for _, p := range s.Pacts {
		collectPact(out, p, s.Site)
	}
	for _, system := range s.Systems {
		collectSystem(out, system)
	}
	for _, c := range s.Connections {
		collectConnection(out, c, pactOf)
	}
}

// collectHolds reports every running system, and every other system that has holds. pactOf has the running systems.
func collectHolds(out sink, holds map[string]map[string]int, pactOf map[string]string) {
	for _, system := range lists.SortedSet(append(lists.SortedKeys(pactOf), lists.SortedKeys(holds)...)) {
		total := 0
		for code, n := range holds[system] {
			out.gauge(holdsByCodeDesc, float64(n), pactOf[system], system, code)
			total += n
		}
		out.gauge(holdsDesc, float64(total), pactOf[system], system)
	}
}

// collectInbox counts each item once, so that the sum is the number that the console shows.
func collectInbox(out sink, items []*adminv1.InboxItem) {
	counts := map[[2]string]float64{}
	for _, item := range items {
		pact := ""
		if len(item.Pacts) == 1 {
			pact = item.Pacts[0]
		}
		counts[[2]string{pact, strings.ToLower(strings.TrimPrefix(item.Kind.String(), "KIND_"))}]++
	}
	for labels, n := range counts {
		out.gauge(inboxDesc, n, labels[:]...)
	}
}

func collectPact(out sink, p *adminv1.PactStatus, ownSite string) {
	pactGauges.collect(out, p, p.Pact)
	for _, partner := range p.Partners {
		partnerGauges.collect(out, partner, p.Pact, partner.Site)
	}
	for _, m := range p.Storage {
		memberGauges.collect(out, m, p.Pact, m.Site)
		if m.Site != ownSite {
			paused := lists.ContainsBy(p.PartnerPauses, (*adminv1.Pause).GetSite, m.Site)
			out.gauge(partnerPausedDesc, flag(paused), p.Pact, m.Site)
			out.gauge(memberLimitDesc, float64(m.LimitBytes), p.Pact, m.Site)
		}
	}
}

func collectSystem(out sink, s *adminv1.SystemStatus) {
	systemGauges.collect(out, s, s.Pact, s.System)
	out.gauge(backfillDesc, float64(s.Job.GetDone()), s.Pact, s.System, "done")
	out.gauge(backfillDesc, float64(s.Job.GetWaiting()), s.Pact, s.System, "waiting")
	for _, kind := range model.BrakeKinds() {
		out.gauge(brakeDesc, flag(slices.Contains(s.ActiveBrakes, string(kind))), s.Pact, s.System, string(kind))
	}
}

func collectConnection(out sink, c *adminv1.ConnectionStatus, pactOf map[string]string) {
	out.gauge(authFailedDesc, flag(c.AuthFailure != nil), c.Connection)
	if c.KeptLog != nil {
		out.gauge(keptLogDesc, float64(c.KeptLog.Bytes), c.Connection)
		out.gauge(keptLogLimitDesc, float64(c.KeptLog.LimitBytes), c.Connection)
	}
	if c.Webhooks == nil {
		return
	}
	out.counter(deliveriesDesc, c.Webhooks.Accepted, c.Connection, "accepted")
	for cause, n := range c.Webhooks.Rejected { // it has all causes from the start
		out.counter(deliveriesDesc, n, c.Connection, cause)
	}
	for _, r := range c.Webhooks.Registrations {
		out.gauge(registeredDesc, flag(r.State == adminv1.WebhookRegistration_STATE_REGISTERED), pactOf[r.System], r.System)
	}
}

// oldestMatch is NaN unless there are partners, and an attestation of each has matched.
func oldestMatch(p *adminv1.PactStatus) float64 {
	oldest := math.NaN()
	for i, partner := range p.PartnerAttestations {
		if i == 0 {
			oldest = unix(partner.Matched)
		}
		oldest = min(oldest, unix(partner.Matched))
	}
	return oldest
}

func localFeedBytes(p *adminv1.PactStatus) (sum float64) {
	for _, m := range p.Storage {
		sum += float64(m.Bytes)
	}
	return sum
}

// unix returns t in Unix seconds, or NaN if t is unset. A 0 would make the event seem decades old.
func unix(t *timestamppb.Timestamp) float64 {
	if t.GetSeconds() <= 0 {
		return math.NaN()
	}
	return float64(t.GetSeconds())
}

func flag(set bool) float64 {
	if set {
		return 1
	}
	return 0
}
