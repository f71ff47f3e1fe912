package postgres

import (
	"github.com/jackc/pglogrepl"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
)

// imageOf returns the image of a new tuple of the current transaction. By default the WAL has no old row, so only the
// comparison with earlier images and with the agent's shadow shows which columns have changed.
func (d *decoder) imageOf(key connectors.Key, columns []string, t tuple) *sqlkit.Image {
	if len(t) != len(columns) {
		return nil
	}
	image := &sqlkit.Image{Key: key, Columns: columns, Values: make([]sqlkit.ValueDigest, len(t)), At: d.commitTime()}
	for i, c := range t {
		if c.kind != pglogrepl.TupleDataTypeToast { // the WAL leaves out a large value that has not changed
			image.Values[i] = sqlkit.DigestValue(c.data)
		}
	}
	return image
}

// images returns the images of rows that the stream has sent, and that the cursor has not passed.
func (t *table) images(keys []connectors.Key) sqlkit.Images {
	return t.following.Load().Images(keys, func(c *change) *sqlkit.Image { return c.image })
}
