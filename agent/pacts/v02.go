package pacts

import "encoding/json"

// fileFormatV02 is the format of a pact's file in version 0.2. It differs from the next one only in the encoding of its ledger's
// entries, which package ledger reads.
const fileFormatV02 = 1

// checkSettingsV02 returns pact.ErrRemovedSetting if 0.2 has written the file, and its pact has such a setting.
func (f *file) checkSettingsV02() error {
	var body fileBody
	if f.Format != fileFormatV02 || json.Unmarshal(f.Pact, &body) != nil {
		return nil //nolint:nilerr // Open reports the damage
	}
	for _, entry := range body.Entries {
		if err := entry.CheckSettings(); err != nil {
			return err
		}
	}
	return nil
}
