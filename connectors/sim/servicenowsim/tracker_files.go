package servicenowsim

import (
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// AttachFile implements simkit.FileKeeper.
func (in *Instance) AttachFile(key connectors.Key, f simkit.File) error {
	if in.Stored("incident", key) == nil {
		return noRecord()
	}
	id := in.Attach(key, f.Name, "")
	in.files[id], in.Stored("sys_attachment", connectors.Key(id))["size_bytes"] = f.Content, strconv.Itoa(len(f.Content))
	return nil
}

// Files implements simkit.FileKeeper.
func (in *Instance) Files(key connectors.Key) (files []simkit.File) {
	for _, a := range in.rows["sys_attachment"] {
		if a["table_sys_id"] == string(key) {
			files = append(files, simkit.File{Name: a["file_name"], Content: in.files[a["sys_id"]]})
		}
	}
	return files
}
