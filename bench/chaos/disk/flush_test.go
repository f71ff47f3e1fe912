//go:build long

package disk

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// flushEnv makes the test binary run flushWhenTold on the named directory.
const flushEnv = "ENTENTE_FLUSH"

// flushWhenTold opens a database, prints a line, and waits for the end of its input. It then fills
// several memtables without a sync of its own.
func flushWhenTold(dir string) error {
	db, err := badger.Open(badgerdir.WithGate(badger.DefaultOptions(dir), atomicfile.Space, nil).
		WithMemTableSize(1 << 20).WithValueThreshold(1 << 15).WithValueLogFileSize(1 << 20))
	if err != nil {
		return err
	}
	fmt.Println("open")
	_, _ = os.Stdin.Read(make([]byte, 1))
	for i := 0; i < 400 && err == nil; i++ {
		err = db.Update(func(tx *badger.Txn) error { return tx.Set(fmt.Append(nil, i), make([]byte, 1<<14)) })
	}
	return errors.Join(err, db.Close())
}

// Badger only logs a failed sync of a table or of its manifest, and tries again.
func TestFailedSyncInTheBackgroundEndsTheProcess(t *testing.T) {
	f, dir := mounted(t)
	var stderr strings.Builder
	child := exec.Command(os.Args[0])
	child.Env, child.Stderr = append(os.Environ(), flushEnv+"="+dir), &stderr
	in, err := child.StdinPipe()
	check(t, err)
	out, err := child.StdoutPipe()
	check(t, err)
	check(t, child.Start())
	_, err = bufio.NewReader(out).ReadString('\n')
	check(t, err)
	f.FailSyncs(1)
	check(t, in.Close())
	err = child.Wait()
	if f.FailedSyncs() != 1 || child.ProcessState.ExitCode() != 1 || !strings.Contains(stderr.String(), "input/output error") {
		t.Fatalf("after %d failed syncs, the process ended with %v: %s", f.FailedSyncs(), err, &stderr)
	}
}
