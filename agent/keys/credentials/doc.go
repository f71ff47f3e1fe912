// Package credentials keeps an agent's keys and certificates in the directory "credentials" of its
// data directory. All files have mode 0600, and those named *.key are encrypted if there is a [FileKey]:
//
//	agent.key      the TLS key (ECDSA P-256, PKCS #8 in PEM), which is used only with the hub
//	agent.crt      the certificate and its intermediates, replaced at each renewal
//	ca.crt         the hub's root certificate
//	ca.revoked     its [authority.Revocations]; optional
//	identity.key   the [Recovery] key without its offline part
//	former.key     the earlier contents of identity.key, one on each line; optional
//	token          a hash of the token with which the agent joined
//	unused         empty; exists until the first store has been created with the recovery key
//
// The credentials for a further hub have the same layout, under [HubDir] in place of the data directory.
//
// [Join] creates them, [Load] or [LoadProvided] reads them, and a [Renewer] keeps the certificate valid.
//
// It imports nothing else of agent.
//
// # Encryption at rest
//
// The package encrypts the files that hold an agent's keys and secrets. Each file keeps its name and
// has the age format (https://age-encryption.org/v1), so "age -d" opens it too.
//
// A file that is not encrypted is read as it is. An operator can therefore add a secret with any tool,
// and an interrupted conversion does no harm. The encryption protects a copy of the files, and not
// against someone who can change them.
package credentials
