//go:build servers

package jobs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

var printedConnect = regexp.MustCompile(`entente (sync connect .*)`)

func TestEachSimulatorPrintsACommandThatConnectsIt(t *testing.T) {
	t.Parallel()
	for _, name := range simulators.Names(simulators.All(), simulators.Editors(), simulators.Sinks()) {
		t.Run(name, func(t *testing.T) {
			u := newUser(t)
			simulator := rig.StartProcess(t, rig.Dir(t), name, binary, "dev", "system", "--connector", name, "--listen", "127.0.0.1:0")
			rig.Until(t, "the simulator", func() bool { return strings.Contains(simulator.Log(), "Ctrl-C") })
			args := strings.Fields(printedConnect.FindStringSubmatch(simulator.Log())[1])
			d, _ := simulators.Lookup(name)
			rig.WriteFile(t, filepath.Join(u.agent.Dir, args[slices.Index(args, "--secret-file")+1]), d.SyncAuth.Secret.Reveal())
			u.agent.Entente(args...)
		})
	}
}

func TestPeopleOfATableOrAFileReachMailchimpWithTheirConsent(t *testing.T) {
	t.Parallel()
	for _, product := range []string{"sqlite", "csv"} {
		t.Run(product, func(t *testing.T) {
			u := newUser(t)
			source, audience := u.connect(product, "source"), u.connect("mailchimp", "mailchimp")
			args := []string{"sync", "create", "source:people", "mailchimp:" + audience.scope["audience"], "--kind", "contact", "--template", "copy", "--yes"}
			switch s := source.system.(type) {
			case *database:
				s.exec("CREATE TABLE people (id integer PRIMARY KEY AUTOINCREMENT, email text UNIQUE, first_name text, consent text, company text)",
					"INSERT INTO people VALUES (1, 'ada@example.com', 'Ada', 'subscribed', 'Globex'), (2, 'bo@example.com', 'Bo', 'unsubscribed', NULL)")
			case *spreadsheet:
				rig.WriteFile(t, s.path, "id,email,first_name,consent\n1,ada@example.com,Ada,subscribed\n2,bo@example.com,Bo,unsubscribed\n")
				args[2] = "source:notes.csv"
			}
			before := source.contents(rows)
			t.Log(u.agent.Entente(append(args, "--existing", "copy")...))
			u.await(audience, contacts, "consent=subscribed")
			for line := range strings.Lines(audience.contents(contacts)) {
				if strings.Contains(line, "bo@example.com") && !strings.Contains(line, "consent=unsubscribed") {
					t.Errorf("Mailchimp has %s", line)
				}
			}
			if after := source.contents(rows); after != before {
				t.Errorf("the source has become\n%s", after)
			}
			rig.Must(t, u.agent.CheckInbox())
		})
	}
}

func TestConsentThatWouldStayBehindStopsTheSetup(t *testing.T) {
	u := newUser(t)
	source, audience := u.connect("csv", "source"), u.connect("mailchimp", "mailchimp")
	rig.WriteFile(t, source.system.(*spreadsheet).path, "id,email,mail_consent\n1,ada@example.com,J\n2,bo@example.com,N\n")
	out, err := u.agent.Try("sync", "create", "source:notes.csv", "mailchimp:"+audience.scope["audience"], "--kind", "contact", "--template", "copy", "--yes")
	if err == nil || !strings.Contains(out+err.Error(), `"mail_consent" may`) {
		t.Errorf("got %v and\n%s", err, out)
	}
}
