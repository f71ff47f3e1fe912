package agent

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// buildServices creates the services of the admin API. It needs the engine, the hubs and the webhooks.
func (a *Agent) buildServices() {
	c := &a.config
	env := &service.Env{
		Site: c.Site, Agent: c.Name, Pacts: c.Pacts, Stopped: a.systems.Stopped(), Store: a.store, Engine: a.engine, Hubs: a.hubs,
		DryRunConfig: a.systems.CoreConfig, Now: c.Now, Log: c.Log, AuditLog: audit.New(c.Dir, c.Log, c.Now), Problems: c.Hooks.Health.Last,
	}
	a.status = &service.StatusService{
		Env: env, Software: c.Software, ConfigFile: c.File, Webhooks: a.webhooks, Activity: a.activity, CertificateExpiry: c.FirstExpiry,
		Summaries: &service.Summaries{Env: env, Interval: c.AttestationInterval}, Reports: a.reports, Health: c.Hooks.Health, ResumedAll: c.Hooks.ResumedAll,
		Dismissals: health.LoadDismissals(c.Dir, c.Log),
	}
	inUse := map[string]bool{}
	for _, config := range c.Systems {
		s := a.systems.Running[config.Name]
		env.Systems = append(env.Systems, &s.System)
		inUse[s.Connection] = true
	}
	for _, name := range lists.SortedKeys(inUse) {
		conn := service.ConnectionState{Name: name, Gate: a.systems.Gates[name], KeptLog: a.systems.KeptLogs[name]}
		conn.Quota, _ = lists.Find(c.Connections, func(conn Connection) bool { return conn.Name == name }).Connection.(connectors.QuotaReporter)
		a.status.Connections = append(a.status.Connections, conn)
	}
	a.records = &service.RecordService{Env: env}
	a.plans = &service.BindingService{Env: env, LoadSchema: a.systems.LoadSchema, Status: a.status.Status}
	rules := editor.New(env, a.systems, bindingfile.Log{AgentFile: c.File, Dir: c.Dir})
	scans := &service.ScanService{Env: env, Plans: a.plans, Uncompared: a.systems.Uncompared}
	a.inbox = &service.InboxService{Env: env, Status: a.status, Records: a.records, Scans: scans, Choices: rules.ValueChoices}
	a.api = &admin.API{
		ActivityServiceClient: a.status,
		AgentServiceClient:    a.status,
		AuditServiceClient:    env.AuditLog,
		BindingServiceClient:  a.plans,
		ConfigServiceClient:   admin.FixedConfig{},
		ConflictServiceClient: &service.ConflictService{Env: env},
		ErasureServiceClient:  &service.ErasureService{Env: env},
		HistoryServiceClient:  &service.HistoryService{Env: env, Summaries: a.status.Summaries},
		HoldServiceClient:     &service.HoldService{Env: env},
		InboxServiceClient:    a.inbox,
		MappingServiceClient:  rules,
		PersonServiceClient:   &service.PeopleService{Env: env},
		RecordServiceClient:   a.records,
		ScanServiceClient:     scans,
		UndoServiceClient:     &service.UndoService{Env: env},
	}
}

// reports returns health.Facts.Reports.
func (a *Agent) reports() (all []*adminv1.Problem) {
	if a.config.Hooks.Reports != nil {
		all = a.config.Hooks.Reports()
	}
	unfinished := map[string][]string{} // by pact
	for _, s := range a.config.Systems {
		if pact := string(s.BindingHeader().Pact()); s.AwaitStart {
			unfinished[pact] = append(unfinished[pact], s.Name)
		}
	}
	for _, pact := range lists.SortedKeys(unfinished) {
		all = append(all, &adminv1.Problem{
			Code: admin.CodeSetupUnfinished, Subject: unfinished[pact][0], Pacts: []string{pact},
			Message: "the setup of " + strings.Join(unfinished[pact], ", ") + " is not finished",
		})
	}
	return slices.Concat(all, a.systems.Problems(), a.webhooks.Notices())
}
