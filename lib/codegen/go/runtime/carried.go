package runtime

import "unique"

// carriedFields are the fields of a record that a newer release has added. They go back to the service that sent them,
// and nowhere else. A handle keeps a struct comparable, and fmt prints no more than its address.
type carriedFields = unique.Handle[carriedEntries]

type carriedEntries struct {
	service, bytes string
	count          int
}

// skippedEntries are the undeclared properties of an object, as MessagePack.
type skippedEntries struct {
	bytes []byte
	count int
}

func (r *reader) carry(skipped skippedEntries) (none carriedFields) {
	if skipped.count == 0 || r.service == "" {
		return none
	}
	return unique.Make(carriedEntries{r.service, string(skipped.bytes), skipped.count})
}

func writeCarried(object *container, carried carriedFields) {
	if carried == (carriedFields{}) {
		return
	}
	if entries := carried.Value(); entries.service == object.service {
		object.bytes = append(object.bytes, entries.bytes...)
		object.count += entries.count
	}
}
