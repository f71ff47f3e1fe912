package health

import (
	"fmt"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/problem"
)

func (l *list) addAlarms(p *adminv1.PactStatus) {
	for _, a := range p.Alarms {
		l.add(&adminv1.Problem{
			Code: admin.CodeFeedAlarm, Severity: problem.Critical, Since: a.Since, Subject: p.Pact, Instance: a.Partner, Pacts: []string{p.Pact},
			Message: fmt.Sprintf("pact %s: %s: %s", p.Pact, a.Code, a.Message),
		})
	}
}
