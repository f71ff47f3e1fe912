package cmdutil

import (
	"fmt"
	"os"
	"strings"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Environment variables that replace the default of a flag.
const (
	FileEnv      = "ENTENTE_CONFIG"     // the configuration file of an agent or hub node
	LogLevelEnv  = "ENTENTE_LOG_LEVEL"  // --log-level
	LogFormatEnv = "ENTENTE_LOG_FORMAT" // --log-format
)

// open opens the file of an agent or hub node, with all overrides and defaults.
func open(path string, specs map[string]connectors.Spec) (*configfile.File, error) {
	src, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", configfile.ErrInvalid, err)
	}
	if doc, _ := yamlfile.Parse(path, src); doc != nil && doc.Kind() == configfile.KindHub {
		return hubconfig.Inspect(path)
	}
	return config.Inspect(path, specs)
}

// Settings returns the effective settings of an agent or hub node, including environment overrides
// and defaults. It reads no other file.
func Settings(path string, specs map[string]connectors.Spec) ([]configfile.Setting, error) {
	f, err := open(path, specs)
	if err != nil {
		return nil, err
	}
	return f.Settings()
}

// MetricsAddress returns the key metrics of an agent's or hub node's file, which may be "". It reads
// no other file.
func MetricsAddress(path string) (string, error) {
	f, err := open(path, nil)
	if err != nil {
		return "", err
	}
	return textAt(f, "/metrics"), nil
}

// EnvWarnings returns a message for each ENTENTE_* variable that sets nothing in the configuration
// file at path. The messages contain no values. specs may be nil for a hub node. If the file is
// invalid, which loading it reports, there are no messages.
func EnvWarnings(path string, specs map[string]connectors.Spec) (warnings []string) {
	f, err := open(path, specs)
	if err != nil {
		return nil
	}
	known := []string{FileEnv, LogLevelEnv, LogFormatEnv, ContextEnv}
	if name, ok := strings.CutPrefix(textAt(f, "/encryption_key_from"), "env:"); ok {
		known = append(known, name)
	}
	return f.EnvWarnings(known...)
}

// textAt returns the string at a path of the file, or "".
func textAt(f *configfile.File, at string) string {
	n, _ := f.Doc.Get(at)
	text, _ := n.Text()
	return text
}
