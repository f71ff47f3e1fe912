package rest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// uploadStep is a compiled Upload.
type uploadStep struct {
	*request
	Upload
	link, comment, key *selector
}

func (c *compiler) upload(at string, in []Upload) (steps []uploadStep) {
	contents := 0
	for i, u := range in {
		at := at + "." + strconv.Itoa(i)
		s := uploadStep{
			request: c.transfer(at, u.Transfer, http.MethodPost, "key", "record", "name", "media", "size", "content", "text", "internal", "responses"),
			Upload:  u, link: c.selector(at+".link", u.Link), comment: c.selector(at+".comment", u.Comment), key: c.selector(at+".key", u.Key),
		}
		for _, sends := range []bool{u.Multipart != "", u.Raw, s.body.Uses("content") && !u.Form} {
			if sends {
				contents++
			}
		}
		steps = append(steps, s)
	}
	if len(in) > 0 && contents != 1 {
		c.fail(at, "exactly one request must send the content: with multipart, with raw, or as ${content} in JSON")
	}
	return steps
}

// carrierPrefix begins a comment that the agent adds only to attach a file. Unlike a marker, it survives in systems
// that remove HTML comments.
const carrierPrefix = "File added by Entente: "

var (
	carrierSyntax   = regexp.MustCompile(`^(?:\s|<[^<>]*>)*` + carrierPrefix)
	carriedSize     = regexp.MustCompile(`^` + carrierPrefix + `.*, (\d{1,18}) bytes\s*$`)
	unsafeInName    = regexp.MustCompile(`[/\\[:cntrl:]]`)
	markdownSpecial = regexp.MustCompile("[][<>*_`&~$@#!]")
)

// carrierText returns the text of the comment for a file. address is "" unless the text must link to it.
func (c *comments) carrierText(e connectors.EntryInput, address string) string {
	name := e.Name
	switch c.format {
	case connectors.FormatHTML:
		name = html.EscapeString(name)
	case connectors.FormatMarkdown:
		name = markdownSpecial.ReplaceAllString(name, `\$0`)
	}
	if address != "" {
		name = "[" + name + "](" + address + ")"
	}
	return fmt.Sprintf("%s%s, %d bytes", carrierPrefix, name, e.Bytes)
}

// writeFile adds or deletes a file. It returns the key of an added one, if a response has it.
func (o sink) writeFile(ctx context.Context, op string, w connectors.Write) (string, error) {
	switch caps := o.files.capabilities; {
	case w.Kind == connectors.WriteAddEntry && caps.Add && (caps.Internal || !w.Entry.Internal):
		return o.uploadFile(ctx, op, w)
	case w.Kind == connectors.WriteDeleteEntry && caps.Delete:
		return "", o.deleteFile(ctx, op, w)
	}
	return "", o.unsupported(op, "such files")
}

func (o sink) deleteFile(ctx context.Context, op string, w connectors.Write) error {
	f, err := o.findFile(ctx, op, w.Key, w.Entry.Key)
	if err != nil {
		return connectors.NotWritten(err)
	}
	r := o.files.delete
	if f.carrier != "" {
		r = cmp.Or(o.comments.delete, r)
	}
	if !f.Author.Self || r == nil {
		return o.conn.fail(op, connectors.ClassDenied, errors.New("the agent has not added this file"))
	}
	_, err = o.conn.do(ctx, op, r, f.vars)
	return err
}

func (o sink) uploadFile(ctx context.Context, op string, w connectors.Write) (key string, err error) {
	vars, _, err := o.prepare(ctx, op, w, true)
	if err != nil {
		return "", err
	}
	e, placeholder := w.Entry, rand.Text()
	e.Name, e.Media = unsafeInName.ReplaceAllString(e.Name, "_"), cmp.Or(e.Media, "application/octet-stream")
	vars["name"], vars["media"], vars["size"] = e.Name, e.Media, json.Number(strconv.FormatInt(e.Bytes, 10))
	vars["content"], vars["internal"] = placeholder, e.Internal
	var responses []any
	var address, comment string
	for i, step := range o.files.upload {
		if o.files.addsComment {
			vars["text"] = o.comments.carrierText(e, address)
		}
		call, err := o.conn.build(ctx, op, step.request, vars.With("responses", responses))
		if err == nil {
			err = step.setContent(call, e, placeholder)
		}
		var resp response
		if err == nil {
			resp, err = o.conn.send(ctx, call)
		}
		p := resp.picker()
		if err == nil {
			address, comment, key = cmp.Or(p.text(step.link), address), cmp.Or(p.text(step.comment), comment), cmp.Or(p.text(step.key), key)
		}
		if p.err != nil {
			err = o.conn.fail(op, connectors.ClassAmbiguous, p.err)
		}
		if i < len(o.files.upload)-1 {
			err = connectors.NotWritten(err) // only the last request attaches the file
		}
		if err != nil {
			failure := o.conn.fail(op, connectors.ClassInvalid, err)
			if comment != "" && failure.Class != connectors.ClassAmbiguous && o.files.addsComment && o.comments.delete != nil {
				_, _ = o.conn.do(ctx, op, o.comments.delete, vars.With("comment", comment)) // if it stays, it is not synced
			}
			if e.Bytes == 0 && failure.Class == connectors.ClassInvalid {
				failure.Message += "; the file is empty, which some systems do not accept"
			}
			return "", o.blame(failure, nil)
		}
		responses = append(responses, resp.json)
	}
	return key, nil
}

// setContent makes the call stream the file, if this step sends it. placeholder is the value of ${content}.
func (s uploadStep) setContent(call *call, e connectors.EntryInput, placeholder string) error {
	switch {
	case s.Raw:
		call.Content, call.ContentBytes, call.ContentType = e.Content, e.Bytes, e.Media
	case s.Multipart != "":
		f, form := httpx.File{Field: s.Multipart, Name: e.Name, ContentType: e.Media, Content: e.Content, Size: e.Bytes, Form: map[string]string{}}, url.Values{}
		if s.EscapeName {
			f.Name = url.PathEscape(f.Name)
		}
		flatten(form, "", call.Body, true)
		for name := range form {
			f.Form[name] = form.Get(name)
		}
		call.Request = call.WithFile(f)
	case s.uses("content"):
		body := jsonText(call.Body)
		parts := strings.Split(body, placeholder)
		if len(parts) != 2 {
			return mismatch(s.setting, "insert ${content} once, and unchanged")
		}
		call.Content = io.MultiReader(strings.NewReader(parts[0]), &base64Reader{source: e.Content, left: e.Bytes}, strings.NewReader(parts[1]))
		call.ContentBytes = int64(len(body)-len(placeholder)) + (e.Bytes+2)/3*4
	}
	return nil
}
