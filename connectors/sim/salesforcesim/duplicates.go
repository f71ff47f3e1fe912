package salesforcesim

// checkDuplicate applies the standard duplicate rules for contacts and leads to a new record. They are
// active in a new org, with the action Allow and an alert. An alert stops a client of the API that
// does not accept it in a header. The real rules also match similar names.
// https://help.salesforce.com/s/articleView?id=sales.duplicate_rules_standard_rules.htm
// https://developer.salesforce.com/docs/atlas.en-us.api_rest.meta/api_rest/headers_duplicaterules.htm
func (tx *transaction) checkDuplicate(t *table, values object) *apiError {
	email, _ := values["Email"].(string)
	if t.name != "Contact" && t.name != "Lead" || email == "" || !tx.stopsAtAlert && !tx.BlockDuplicates {
		return nil
	}
	if t.find(t.column("Email"), email) != nil {
		return badRequest("DUPLICATES_DETECTED", "Use one of these records?")
	}
	return nil
}
