//go:build servers

package up_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/bench/rig"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var consoleLink = regexp.MustCompile(`(?:href|hx-get)="(/(?:records|inbox|conflicts|undo|audit|syncs|activity)[^"#]*)`)

// pagesWith follows the console's links from some pages, and returns the paths of those that show a text.
func (in *instance) pagesWith(text string, paths ...string) (found []string) {
	for i := 0; i < len(paths); i++ { // it grows
		page := in.get(paths[i])
		if strings.Contains(strings.ToLower(page), text) {
			found = append(found, paths[i])
		}
		for _, link := range consoleLink.FindAllStringSubmatch(page, -1) {
			if !slices.Contains(paths, link[1]) {
				paths = append(paths, link[1])
			}
		}
	}
	return found
}

// A developer edits the issues of other people's tickets, and owns none.
func TestErasedAddressIsOnNoPageAndInNoRow(t *testing.T) {
	s := newSwitchover(t)
	began, address := time.Now().Add(-time.Minute), s.team.Sim.People().User().Email
	in := s.prepare("--template", "mirror", "--yes")
	api, ticket := in.API(), s.create(s.desk, "title", "Printer")
	awaitTitles(t, s.team, "Printer")
	issue := s.contents(s.team)[0].Key
	rename := func(title string) { must(t, s.team.System.Edit(t.Context(), issue, map[string]string{"title": title})) }
	rename("Slip")
	awaitTitles(t, s.desk, "Slip")
	undo := &adminv1.UndoEditsRequest{User: address, Since: timestamppb.New(began), Reason: "asked for by " + strings.ToUpper(address)}
	rig.Eventually(t, "the undo", func() error {
		resp, err := api.UndoEdits(t.Context(), undo)
		if undo.Hash = resp.GetHash(); err == nil && resp.State != adminv1.ChangeState_CHANGE_STATE_DONE {
			return fmt.Errorf("got %v", resp)
		}
		return err
	})
	awaitTitles(t, s.team, "Printer")
	in.Entente("sync", "pause", "--all", "--reason", "until "+address+" is back")
	rename("Lost")
	time.Sleep(time.Second) // Zendesk's times have whole seconds
	must(t, s.desk.System.Edit(t.Context(), ticket, map[string]string{"title": "Won"}))
	in.Entente("sync", "resume", "--all")
	awaitTitles(t, s.team, "Won")

	start := []string{"/", "/inbox", "/undo", "/audit", "/records?q=OPS-1"}
	before := strings.Join(in.pagesWith(address, start...), " ")
	wantText(t, before, "/records/", "/inbox", "/undo", "/audit")
	found, err := api.FindPerson(t.Context(), &adminv1.FindPersonRequest{Email: address})
	if err != nil || len(found.Records) > 0 || len(found.Traces) < 3 {
		t.Fatalf("the search found %v; error %v", found, err)
	}
	wantText(t, in.Entente("record", "erase", "--email", address, "--dry-run", "--json"), "KIND_HISTORY", "KIND_UNDO", "KIND_AUDIT")
	storeDir := filepath.Join(in.Dir, "data", "store")
	if checkFilesLack(storeDir, address) == nil {
		t.Error("the search of the store's files cannot find the address")
	}
	review := in.submit("/records/erase", in.post("/records/person", "email", address))
	wantText(t, in.submit("/records/erase", review), "/records/person")

	if pages := in.pagesWith(address, start...); len(pages) > 0 {
		t.Errorf("these pages show the address: %q", pages)
	}
	if found, err := api.FindPerson(t.Context(), &adminv1.FindPersonRequest{Email: address}); err != nil || len(found.Traces) > 0 {
		t.Errorf("the second search found %v; error %v", found, err)
	}
	wantText(t, rig.Conflicts(t, api), "Lost")
	if strings.Contains(strings.ToLower(in.Read("data/audit.jsonl")), address) {
		t.Error("the audit log has the address")
	}
	rig.Eventually(t, "the rewrite of the store", func() error { return checkFilesLack(storeDir, address) })

	must(t, s.desk.System.Edit(t.Context(), ticket, map[string]string{"title": "Still syncs"}))
	awaitTitles(t, s.team, "Still syncs")
	must(t, in.Stop(time.Minute))
	db, err := store.Open(storeDir)
	must(t, err)
	err = db.View(func(tx store.Tx) error {
		return tx.Scan(nil, nil, func(key, row []byte) error {
			if bytes.Contains(bytes.ToLower(slices.Concat(key, row)), []byte(address)) {
				t.Errorf("row %q has the address", key)
			}
			return nil
		})
	})
	due, dueErr := store.Read(db, erasure.IsPurgeDue)
	if must(t, errors.Join(err, dueErr, db.Close())); due {
		t.Error("the store would be rewritten again")
	}
}

// checkFilesLack returns an error if a file below dir contains a text.
func checkFilesLack(dir, text string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(text)) {
			return fmt.Errorf("%s has it", path)
		}
		return err
	})
}
