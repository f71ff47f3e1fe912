package setup

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
)

// This file keeps an address that is a secret out of the agent's file, which users put into Git. The API still calls the setting url.

const keyURLFile = "url_file"

// storedAddress returns the address of a connection. It is "" if the file with the address cannot be read, which the agent reports.
func storedAddress(s *Service, files *config.AgentFiles, connection string) string {
	name, isSecret := lookup(files.Document, connection, keyURLFile)
	if !isSecret {
		address, _ := lookup(files.Document, connection, keyURL)
		return address
	}
	content, _ := files.AtRest.ReadFile(s.path(name))
	return strings.TrimSpace(string(content))
}

// moveSecretAddress writes the new address of c into a file if the address is a secret, and makes c name that file.
// It returns the name of the file, or "".
func moveSecretAddress(s *Service, files *config.AgentFiles, c *connectionChange) (string, error) {
	i := slices.IndexFunc(c.keys, func(k keyChange) bool { return slices.Equal(k.path, settingPath(c.name, keyURL)) })
	if i < 0 || c.spec.Setup.Address != connectors.AddressSecretEndpoint {
		return "", nil
	}
	name := newSecretFile(c.name)
	c.keys[i].value = nil
	c.set(keyURLFile, name)
	return name, s.writeSecret(name, c.to[keyURL], files.AtRest)
}
