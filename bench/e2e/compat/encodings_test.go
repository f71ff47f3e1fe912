package compat_test

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/formattest"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/hub/store"
	batchv1 "github.com/entente-sync/entente/proto/entente/batch/v1"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

// encodingsFile lists the SHA-256 hash of each file that pinned an encoding in a release.
const encodingsFile = "encodings.txt"

func TestMessagesArePinned(t *testing.T) {
	formattest.Pin(t, "hub-rows", store.Format, formattest.Schema(storagev1.File_entente_storage_v1_storage_proto)...)
	formattest.Pin(t, "hub-log", int(command.CurrentFeatureVersion), formattest.Schema(storagev1.File_entente_storage_v1_log_proto)...)
	formattest.Pin(t, "batch", crdt.OpFormat, formattest.Schema(batchv1.File_entente_batch_v1_batch_proto)...)
}

// Without this test, one could change an encoding and rewrite its file.
func TestReleasedEncodingsAreUnchanged(t *testing.T) {
	now := listEncodings(t)
	lists, _ := filepath.Glob(filepath.Join(releasesDir, "*", encodingsFile))
	if len(lists) == 0 {
		t.Fatalf("no release has %s", encodingsFile)
	}
	for _, list := range lists {
		for line := range strings.Lines(string(read(t, list))) {
			if !strings.Contains(now, line) {
				t.Errorf("%s is changed or gone, but it pins an encoding of %s; restore it, and see \"Change a format\" in docs/develop/formats.md",
					strings.Fields(line)[1], filepath.Base(filepath.Dir(list)))
			}
		}
	}
}

var encodingPath = regexp.MustCompile(`/testdata/(formats/.*|.*\.hex|op-format-.*)$`)

// listEncodings returns the content of an encodingsFile for this tree.
func listEncodings(t *testing.T) string {
	var list strings.Builder
	root := os.DirFS(rig.Root(t))
	for _, dir := range []string{"agent", "bench/e2e/compat", "crdt", "hub", "proto"} {
		must(t, fs.WalkDir(root, dir, func(path string, _ fs.DirEntry, err error) error {
			if err == nil && encodingPath.MatchString(path) {
				fmt.Fprintf(&list, "%x %s\n", sha256.Sum256(read(t, rig.Root(t, path))), path)
			}
			return err
		}))
	}
	return list.String()
}
