package config

import (
	"bytes"
	"fmt"
	"os"

	"github.com/entente-sync/entente/agent/binding/v02"
	"github.com/entente-sync/entente/proto/platform/configfile"
	"github.com/entente-sync/entente/proto/platform/migrate"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// ConvertFilesV02 returns the edits that the files of an agent of version 0.2 need. That for the agent's own file, which is at
// path, comes first. The others are for its bindings.
func ConvertFilesV02(path string) (edits []migrate.Edit, err error) {
	r, err := parseAgent(path)
	if err != nil {
		return nil, err
	}
	own, err := r.convertAgentFileV02(path)
	if err != nil {
		return nil, err
	}
	if len(own.Notices) > 0 {
		edits = append(edits, own)
	}
	for _, entry := range r.Doc.Node("/bindings").Items() {
		files := []string{r.Path(entry.AsText())}
		isDir := IsBindingDir(files[0])
		if isDir {
			files, _ = yamlFiles(files[0]) // loading reports what cannot be read
		}
		for _, file := range files {
			src, err := os.ReadFile(file)
			if err != nil || isDir && belongsNextToBindings(file, src) {
				continue
			}
			text, notices, err := v02.Convert(src, r.connectorNames())
			if err != nil {
				return nil, configfile.Invalid([]yamlfile.Finding{r.Doc.Finding("data.older", "/bindings", "nothing was changed", "%s: %v", file, err)})
			}
			if !bytes.Equal(text, src) {
				edits = append(edits, migrate.Edit{Path: file, Text: text, Notices: notices})
			}
		}
	}
	return edits, nil
}

// convertAgentFileV02 drops the settings of features that are gone.
func (r *reader) convertAgentFileV02(path string) (edit migrate.Edit, err error) {
	src, err := readFile(path)
	if err != nil {
		return edit, err
	}
	editor := yamlfile.Editor{Text: string(src)}
	if r.Doc.Has("/failover") {
		editor.Update(yamlfile.Remove(editor.Text, "failover"))
		edit.Notices = append(edit.Notices, "Dropped failover, because there is no standby agent any more. Stop the second copy for good, "+
			"and let a service manager restart this one.")
	}
	for _, c := range r.Doc.Node("/connections").Entries() {
		if _, ok := c.Value.Child("options").Get("draft_time"); ok {
			editor.Update(yamlfile.Remove(editor.Text, "connections", c.Key, "options", "draft_time"))
			edit.Notices = append(edit.Notices, fmt.Sprintf("Dropped draft_time from the connection %s, because a file now leaves together with its comment.", c.Key))
		}
	}
	edit.Path, edit.Text = path, []byte(editor.Text)
	return edit, editor.Err
}

func (r *reader) convertBindingV02(src []byte) ([]byte, error) {
	text, _, err := v02.Convert(src, r.connectorNames())
	return text, err
}

// connectorNames returns the connector of each connection, without decoding the rest of the file.
func (r *reader) connectorNames() map[string]string {
	names := map[string]string{}
	for _, c := range r.Doc.Node("/connections").Entries() {
		names[c.Key] = c.Value.Child("connector").AsText()
	}
	return names
}
