package health

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// dismissalsFile is the name of the file in the agent's data directory.
const dismissalsFile = "dismissed.json"

// Dismissals holds [Facts.Dismissed]. It is safe for concurrent use.
type Dismissals struct {
	path string

	mu  sync.Mutex
	ids []string
}

// LoadDismissals returns the dismissals that are saved in the data directory dir. If their file cannot be read, the
// problems are listed again.
func LoadDismissals(dir string, log *slog.Logger) *Dismissals {
	d := &Dismissals{path: filepath.Join(dir, dismissalsFile)}
	text, err := os.ReadFile(d.path)
	if err == nil {
		err = json.Unmarshal(text, &d.ids)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the list of dismissed items; they return to the inbox", "file", d.path, "error", err)
	}
	return d
}

// IDs returns the IDs of the dismissed items. The caller must not change them.
func (d *Dismissals) IDs() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ids
}

// Add dismisses the item with an ID. After an error, the item is not dismissed.
func (d *Dismissals) Add(id string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	ids := lists.Add(slices.Clone(d.ids), id)
	text, err := json.Marshal(ids)
	if err != nil {
		return err
	}
	if err := atomicfile.WriteFile(d.path, text); err != nil {
		return err
	}
	d.ids = ids
	return nil
}
