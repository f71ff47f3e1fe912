package githubsim

import (
	"fmt"
	"net/http"
	"regexp"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

const maxAssets = 1000 // of one release

type asset struct {
	id          int64
	name, media string
	content     []byte
}

// GitHub renames assets whose names have special characters.
var specialCharacters = regexp.MustCompile(`[^A-Za-z0-9._+@-]+`)

func (c *call) asset(a *asset) object {
	return object{
		"id": a.id, "node_id": nodeID("RA", a.id), "name": a.name, "content_type": a.media, "size": len(a.content), "state": "uploaded",
		"url":                  fmt.Sprint(c.repoURL(c.repo), "/releases/assets/", a.id),
		"browser_download_url": fmt.Sprint(c.web, "/", c.repo.name, "/releases/download/", ReleaseTag, "/", a.name),
	}
}

func getRelease(c *call) any {
	if c.PathValue("tag") != ReleaseTag {
		return notFound()
	}
	return object{
		"id": c.repo.releaseID, "tag_name": ReleaseTag, "draft": false,
		"upload_url": fmt.Sprint(c.web, "/api/uploads/repos/", c.repo.name, "/releases/", c.repo.releaseID, "/assets{?name,label}"),
	}
}

func (g *GitHub) postAsset(c *call) any {
	invalid := func(field, code string) any {
		return unprocessable(fieldError("ReleaseAsset", field, code))
	}
	content := c.Content()
	a := &asset{g.nextID(), specialCharacters.ReplaceAllString(c.Param("name"), "."), c.Header.Get("Content-Type"), content}
	switch {
	case !c.user.push || c.id() != c.repo.releaseID:
		return notFound()
	case c.ContentLength < 0:
		return failure(http.StatusBadRequest, "Bad Content-Length")
	case len(content) == 0:
		return invalid("size", "custom")
	case a.name == "":
		return invalid("name", "missing_field")
	case a.media == "":
		return invalid("content_type", "missing_field")
	case len(c.repo.assets) >= maxAssets:
		return invalid("file_count", "custom")
	}
	for _, other := range c.repo.assets {
		if other.name == a.name {
			return invalid("name", "already_exists")
		}
	}
	c.repo.assets[a.id] = a
	return simkit.Created(c.asset(a))
}

func getAsset(c *call) any {
	a := c.repo.assets[c.id()]
	if a == nil {
		return notFound()
	}
	if c.Header.Get("Accept") != "application/octet-stream" {
		return c.asset(a)
	}
	return a.content
}

func deleteAsset(c *call) any {
	if c.repo.assets[c.id()] == nil {
		return notFound()
	}
	delete(c.repo.assets, c.id())
	return nil
}
