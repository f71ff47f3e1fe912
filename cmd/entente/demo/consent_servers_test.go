//go:build servers

package demo

import "testing"

func TestUnsubscribeBeatsLaterSubscribe(t *testing.T) {
	t.Parallel()
	testConsentRace(t, "salesforce", "mailchimp", unsubscriberDown)
}
