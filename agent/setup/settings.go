package setup

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/agent/service/editor"
	"github.com/entente-sync/entente/connectors"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// filesDir is the only directory, next to the agent's file, that the address of a connection may name.
const filesDir = "files"

// maxSettingBytes limits the text of one setting.
const maxSettingBytes = 8 << 10

// settingPath returns the keys of a connection's setting in the agent's file.
func settingPath(connection, key string) []string {
	return append([]string{"connections", connection}, strings.Split(key, ".")...)
}

// lookup returns a setting of a connection as a form shows it, and whether the agent's file has it.
func lookup(doc *yamlfile.Document, connection, key string) (string, bool) {
	return lookupPath(doc, yamlfile.Join("/connections", connection)+"/"+strings.ReplaceAll(key, ".", "/"))
}

// lookupPath is like lookup for any key.
func lookupPath(doc *yamlfile.Document, at string) (string, bool) {
	n, ok := doc.Get(at)
	if n.Shape() == yamlfile.Scalar {
		return textOf(n), ok
	}
	return strings.Join(lists.Map(n.Items(), textOf), ", "), ok
}

// textOf returns the value of a scalar without its quotes.
func textOf(n yamlfile.Node) string {
	if text, ok := n.Text(); ok {
		return text
	}
	return n.Raw()
}

// parseSetting returns the value for the agent's file, which is nil for the default, or else a problem.
func parseSetting(setting *adminv1.ConnectorSetting, text string) (value any, problem string) {
	switch {
	case text == "" && setting.Required:
		return nil, requiredMessage
	case text == "":
		return nil, ""
	case len(text) > maxSettingBytes || strings.ContainsFunc(text, unicode.IsControl):
		return nil, "enter one line of at most 8 KiB"
	case strings.Contains(text, "${") || hasScheme(text, "env") || hasScheme(text, "file") && setting.Key != "url":
		return nil, "references to files and variables cannot be entered here; write this setting in Entente's configuration"
	case setting.Values != nil && setting.Type != "list" && !slices.Contains(setting.Values, text):
		return nil, "choose one of " + strings.Join(setting.Values, ", ")
	}
	var err error
	switch value = text; setting.Type {
	case "boolean":
		value, err = strconv.ParseBool(text)
		problem = "enter true or false"
	case "integer":
		value, err = strconv.ParseInt(text, 10, 64)
		problem = "enter a whole number"
	case "number":
		value, err = strconv.ParseFloat(text, 64)
		problem = "enter a number"
	case "duration":
		_, err = time.ParseDuration(text)
		problem = "enter a duration such as 30s, 5m or 1h"
	case "list":
		value = editor.SplitList(text)
	}
	if err != nil {
		return nil, problem
	}
	return value, ""
}

func hasScheme(text, scheme string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(text)), scheme+":")
}

// affectsDestination reports whether a setting may decide which server receives a connection's
// secret. A connector's text options count, because some are addresses or select one.
func affectsDestination(setting *adminv1.ConnectorSetting) bool {
	if strings.HasPrefix(setting.Key, optionPrefix) {
		return setting.Type == "text" || setting.Type == "list"
	}
	return slices.Contains([]string{"url", keyAllowPrivate, "auth.auth_url", "auth.token_url"}, setting.Key)
}

// filesURLPath returns filesDir as the path of a file URL.
func (s *Service) filesURLPath() string {
	return "/" + strings.TrimPrefix(filepath.ToSlash(s.path(filesDir)), "/")
}

// checkAddress returns the problem of an address that has credentials or names a local path outside
// filesDir, or "".
func (s *Service) checkAddress(address string) string {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Scheme == "" || u.Scheme != "file" && u.Host == "":
		return "enter a complete address, as in the example"
	case u.User != nil:
		return "remove the user name and password from the address"
	case u.Scheme != "file":
		return ""
	}
	if rest, ok := strings.CutPrefix(u.Path+"/", s.filesURLPath()+"/"); ok && u.Host == "" && !slices.Contains(strings.Split(rest, "/"), "..") {
		if err := atomicfile.MakeDirs(s.path(filesDir)); err != nil {
			return "Entente cannot create the directory " + s.path(filesDir) + "; ask the person who runs it"
		}
		// The directory may be a link to a volume, but nothing in it may lead out of it.
		root, rootErr := filepath.EvalSymlinks(s.path(filesDir))
		target, err := filepath.EvalSymlinks(filepath.Join(root, rest))
		if rootErr != nil || err != nil {
			return "this path does not exist on Entente's machine; put your file into " + s.path(filesDir) + " first"
		}
		if relative, err := filepath.Rel(root, target); err == nil && filepath.IsLocal(relative) {
			return ""
		}
	}
	return "only paths in " + s.path(filesDir) + " can be entered here; for another path, write the system in " + s.config.File
}

// checkFileKind returns the problem of a local address that names a file although the connector needs
// a directory, or the reverse, or "". The address has passed checkAddress.
func checkFileKind(s *Service, spec connectors.Spec, address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "file" {
		return ""
	}
	switch info, err := os.Stat(filepath.Join(s.path(filesDir), strings.TrimPrefix(u.Path, s.filesURLPath()))); {
	case err == nil && spec.Setup.Address == connectors.AddressDirectory && !info.IsDir():
		return "this is a file; enter its directory, " + fileURL(path.Dir(u.Path)) + ", and choose the file in a later step"
	case err == nil && spec.Setup.Address == connectors.AddressDatabaseFile && info.IsDir():
		return "this is a directory; add the name of the database's file"
	}
	return ""
}

// missingDatabase returns the path of the database file that an address names, if that is directly in filesDir and does
// not exist. Otherwise it returns "".
func missingDatabase(s *Service, spec connectors.Spec, address string) string {
	u, err := url.Parse(address)
	if err != nil || spec.Setup.Address != connectors.AddressDatabaseFile || u.Scheme != "file" || u.Host != "" {
		return ""
	}
	dir, name := path.Split(u.Path)
	if dir != s.filesURLPath()+"/" || !filepath.IsLocal(name) || filepath.Base(name) != name {
		return ""
	}
	file := filepath.Join(s.path(filesDir), name)
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return file
}

// createDatabase creates a database without tables, which is an empty file.
func createDatabase(file string) error {
	if err := atomicfile.MakeDirs(filepath.Dir(file)); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	return f.Close()
}

// requiredMessage is the problem of a required setting that is empty.
const requiredMessage = "this field is required"
