package upcmd

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/connectors/profiles"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

// This file keeps the directory fit for Git: it hides what is secret, and adds what a colleague needs to lint and test the rules.

const (
	ignoreFile = ".gitignore"
	// ignoreMark begins the lines that Entente has added. While a file has it, the file is left alone.
	ignoreMark = "# Entente:"
)

// ignoreAll is a new file. It names what may be committed, because a token or a database can have any name.
const ignoreAll = ignoreMark + ` only the configuration goes into Git. To commit a further file, add a line such as !/NAME.
/*
!/` + ignoreFile + `
!/` + cmdutil.AgentFile + `
!/` + config.BindingsDir + `/
!/` + cmdutil.TermsDir + `/
!/` + profiles.Dir + `/
!/pacts/
!/*.md
!/.github/
!/.gitlab-ci.yml
!/` + hubDir + `/
/` + hubDir + `/*
!/` + hubFile + `
`

// ignoreOwn is added to a user's file, whose other files are for the user to judge.
const ignoreOwn = "\n" + ignoreMark + ` secrets, keys and data stay out of Git.
/` + config.SecretsDir + `/
/entente-recovery-*
/` + dataDir + `/
/` + backupsDir + `/
/files/
/` + hubDir + `/*
!/` + hubFile + `
/*.token
`

// writeIgnoreFile writes the file .gitignore, or adds to it.
func (u *up) writeIgnoreFile() error {
	text, err := os.ReadFile(u.path(ignoreFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return atomicfile.WriteFile(u.path(ignoreFile), []byte(ignoreAll))
	case err != nil, bytes.Contains(text, []byte(ignoreMark)):
		return err
	}
	return atomicfile.Rewrite(u.path(ignoreFile), append(text, ignoreOwn...))
}

// termsHeader begins each copy of a sync's terms.
const termsHeader = "# A copy of the signed terms, which Entente keeps up to date. To change them, edit another copy, and run entente sync apply.\n"

// writeTerms makes the directory cmdutil.TermsDir have a copy of each of the pacts, and no other copy.
func (u *up) writeTerms(pacts []*pact.Pact) error {
	dir, wanted := u.path(cmdutil.TermsDir), map[string][]byte{}
	for _, p := range pacts {
		wanted[string(p.Name)+".yaml"] = append([]byte(termsHeader), pactfile.Format(p)...)
	}
	entries, _ := os.ReadDir(dir) // a write reports why it cannot be read
	for _, e := range entries {
		text, _ := os.ReadFile(filepath.Join(dir, e.Name())) // likewise
		switch next := wanted[e.Name()]; {
		case !bytes.HasPrefix(text, []byte(termsHeader)), bytes.Equal(text, next): // the first is a user's file
			delete(wanted, e.Name())
		case next == nil:
			if err := os.Remove(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	for name, text := range wanted {
		if err := atomicfile.MakeDirs(dir); err != nil {
			return err
		}
		if err := atomicfile.WriteFile(filepath.Join(dir, name), text); err != nil {
			return err
		}
	}
	return nil
}

// prepareForGit is daemon.Options.Started. A failure stops no sync, and a read-only directory is deployed from Git already.
func (u *up) prepareForGit(pacts []*pact.Pact) {
	if err := errors.Join(u.writeIgnoreFile(), u.writeTerms(pacts)); err != nil && !errors.Is(err, fs.ErrPermission) {
		u.log.Warn("cannot update the files for Git", "error", err)
	}
}
