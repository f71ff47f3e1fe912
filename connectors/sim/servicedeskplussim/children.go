package servicedeskplussim

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

type note struct {
	id, description string
	public          bool
	author          *user
	added, updated  time.Time
}

func (c *call) noteMember() string {
	if c.cloud && c.module.isRequest() {
		return "request_note"
	}
	return "note"
}

func (c *call) renderNote(n *note) object {
	out := object{
		"id": n.id, "description": n.description, c.module.name: object{"id": c.record.id}, "last_updated_time": renderValue(nil, n.updated),
		c.byEdition("created_by", "added_by"): renderValue(nil, n.author), c.byEdition("created_time", "added_time"): renderValue(nil, n.added),
	}
	if c.module.isRequest() {
		out["show_to_requester"] = n.public
	}
	return out
}

func (c *call) listNotes() (any, error) {
	var rows []object
	for _, n := range slices.Backward(c.record.notes) {
		row := c.renderNote(n)
		if !c.cloud {
			delete(row, "description")
		}
		rows = append(rows, row)
	}
	return c.listResponse("notes", rows)
}

// parseNote returns n with the changes of the request.
func (c *call) parseNote(n note) (note, error) {
	body, err := c.payload(c.noteMember())
	if err != nil {
		return n, err
	}
	for name, raw := range body {
		var ok bool
		switch {
		case name == "description":
			n.description, ok = raw.(string)
		case name == "show_to_requester" && c.module.isRequest():
			n.public, ok = raw.(bool)
		default:
			return n, extraKey(name)
		}
		if !ok {
			return n, invalid(name)
		}
	}
	if n.description == "" {
		return n, mandatory("description")
	}
	return n, nil
}

func (c *call) addNote() (any, error) {
	n, err := c.parseNote(note{})
	if err != nil {
		return nil, err
	}
	c.appendNote(c.record, &n)
	return object{c.noteMember(): c.renderNote(&n)}, nil
}

func (c *call) appendNote(r *record, n *note) {
	c.touch(r)
	n.id, n.author, n.added, n.updated = c.nextID(), c.user, r.updated, r.updated
	r.notes = append(r.notes, n)
}

func (c *call) getNote() (any, error) {
	return object{c.noteMember(): c.renderNote(c.note)}, nil
}

func (c *call) updateNote() (any, error) {
	edited, err := c.parseNote(*c.note)
	if err != nil {
		return nil, err
	}
	c.touch(c.record)
	*c.note, c.note.updated = edited, c.record.updated
	return c.getNote()
}

func (c *call) deleteNote() (any, error) {
	c.record.notes = simkit.Except(c.record.notes, c.note)
	c.touch(c.record)
	return object{}, nil
}

type attachment struct {
	id, name, contentType string
	content               []byte
	author                *user
	added                 time.Time
}

const maxAttachmentBytes = 10 << 20

func (d *Desk) renderAttachment(r *record, a *attachment) object {
	size, path := strconv.Itoa(len(a.content)), "/"+r.module.plural+"/"+r.id
	out := object{"id": a.id, "name": a.name, "content_type": a.contentType}
	if d.cloud {
		out["file_id"], out["size"], out["content_url"] = a.id, size, path+"/_uploads/"+a.id
		out["created_by"], out["created_time"] = renderValue(nil, a.author), renderValue(nil, a.added)
		return out
	}
	out["size"] = object{"value": len(a.content), "display_value": fmt.Sprintf("%.2fKB", float64(len(a.content))/1024)}
	out["content_url"] = d.apiPath + path + "/attachments/" + a.id + "/download"
	out["attached_by"], out["attached_on"] = renderValue(nil, a.author), renderValue(nil, a.added)
	return out
}

func (c *call) upload() (any, error) {
	part := c.byEdition("filename", "input_file")
	file, header, err := c.FormFile(part)
	if err != nil {
		return nil, invalid(part)
	}
	defer c.MultipartForm.RemoveAll() //nolint:errcheck // temporary files
	defer file.Close()
	content, err := io.ReadAll(file)
	if err != nil || len(content) > maxAttachmentBytes {
		return nil, invalid(part)
	}
	a := &attachment{id: c.nextID(), name: header.Filename, contentType: header.Header.Get("Content-Type"), content: content, author: c.user, added: c.now()}
	if !c.cloud || c.FormValue("addtoattachment") == "true" {
		c.record.attachments = append(c.record.attachments, a)
		c.touch(c.record)
	}
	if c.cloud {
		return object{"files": []object{c.renderAttachment(c.record, a)}}, nil
	}
	return object{"attachment": c.renderAttachment(c.record, a)}, nil
}

func (c *call) download() (any, error) {
	c.SetHeader("Content-Type", c.file.contentType)
	return c.file.content, nil
}

func (c *call) deleteAttachment() (any, error) {
	c.record.attachments = simkit.Except(c.record.attachments, c.file)
	c.touch(c.record)
	return object{}, nil
}
