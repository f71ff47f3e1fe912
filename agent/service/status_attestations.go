package service

import (
	"fmt"

	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// addAttestations adds the results of the checks of the hub, and the partners' summaries, to the status of a pact.
func (s *StatusService) addAttestations(tx store.Tx, p *pact.Pact, status *adminv1.PactStatus) error {
	checks, err := reports.AttestationStatusOf(tx, s.Engine.Core(), p)
	if err != nil {
		return err
	}
	status.Digest = checks.Digest
	for _, partner := range checks.Partners {
		status.PartnerAttestations = append(status.PartnerAttestations, &adminv1.PartnerAttestation{
			Partner: partner.Name, Matched: Time(partner.MatchedMillis), Digest: partner.Digest,
		})
	}
	for _, a := range checks.Alarms {
		status.Alarms = append(status.Alarms, &adminv1.FeedAlarm{
			Code: a.Code, Partner: a.Partner, Since: Time(a.SinceMillis), Message: describeAlarm(p.Name, &a),
		})
	}
	status.PartnerSummaries, err = s.Summaries.Partners(tx, p)
	return err
}

// describeAlarm returns the finding, who may be at fault, and the remedy.
func describeAlarm(name crdt.Pact, a *reports.Alarm) string {
	fault := "either the hub or " + a.Partner + " is at fault"
	reread := fmt.Sprintf("run entente sync load --again %s to read the feed again", name)
	switch a.Code {
	case reports.CodeWithheld:
		return fmt.Sprintf("%s reports changes that the hub never sent to Entente; %s; %s, and ask both if this alarm stays", a.Partner, fault, reread)
	case reports.CodeDiverged:
		return fmt.Sprintf("%s has read the same feed but reports another state; %s; on both sides, %s", a.Partner, fault, reread)
	case reports.CodePactFork:
		return fmt.Sprintf("%s reports another sync document under the same version number; %s; compare the sync with that partner by phone", a.Partner, fault)
	case reports.CodeEpochSplit:
		return fmt.Sprintf("%s is syncing with another epoch of the hub; %s; ask the hub's operator whether a restored hub runs beside the original", a.Partner, fault)
	case reports.CodeBadAttestation:
		return fmt.Sprintf("the attestation of %s is malformed, so the hub cannot be checked against it; ask that partner to check its status", a.Partner)
	case reports.CodeOpLost:
		return fmt.Sprintf("the hub acknowledged changes that its feed does not have, such as field %s of record %s; %s, and make the edits again if this alarm stays",
			a.Key.Field, a.Key.Record, reread)
	}
	return "the hub's feed ends before changes that the hub had confirmed; ask its operator to restore it from a backup, so that the installations reseed it"
}
