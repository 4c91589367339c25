package runtime

import "fmt"

// preallocatedMax is how many elements get memory before they have been read.
const preallocatedMax = 1024

// MapEntry is an entry of a map whose keys cannot be those of a Go map.
type MapEntry[K, V any] struct {
	Key   K
	Value V
}

func writeList[T any](write func(*writer, T)) func(*writer, []T) {
	return func(w *writer, items []T) {
		list := w.begin()
		for _, item := range items {
			w.atIndex(list.count)
			list.count++
			write(w, item)
		}
		list.endList()
	}
}

func readList[T any](read func(*reader) T) func(*reader) []T {
	return func(r *reader) []T {
		count := r.begin(rowList, "an array")
		r.countElements(count)
		return readItems(r, count, read)
	}
}

// readFlatList is for numbers, booleans and null, which do not count towards elementsMax.
func readFlatList[T any](read func(*reader) T) func(*reader) []T {
	return func(r *reader) []T { return readItems(r, r.begin(rowList, "an array"), read) }
}

func readItems[T any](r *reader, count int, read func(*reader) T) []T {
	items := make([]T, 0, min(count, preallocatedMax))
	for index := range count {
		r.atIndex(index)
		items = append(items, read(r))
	}
	r.leave()
	return items
}

// writePropertyName and readPropertyName are for the keys of a Record.
func writePropertyName(w *writer, name string) {
	w.refuseForbiddenKey(name)
	writeString(w, name)
}

func readPropertyName(r *reader) string {
	name := r.text(r.expect(rowString, "a string as key").body)
	r.refuseForbiddenKey(name)
	return name
}

func writeEntry[K, V any](entries *container, key K, value V, writeKey func(*writer, K), write func(*writer, V)) {
	entries.count++
	entries.atKey(nil)
	writeKey(entries.writer, key)
	entries.atKey(key)
	write(entries.writer, value)
}

func writeMap[K comparable, V any](writeKey func(*writer, K), write func(*writer, V)) func(*writer, map[K]V) {
	return func(w *writer, values map[K]V) {
		entries := w.begin()
		for key, value := range values {
			writeEntry(&entries, key, value, writeKey, write)
		}
		entries.endMap()
	}
}

func readMap[K comparable, V any](readKey func(*reader) K, read func(*reader) V) func(*reader) map[K]V {
	return func(r *reader) map[K]V {
		count := r.begin(rowMap, "a map")
		r.countElements(count)
		values := make(map[K]V, min(count, preallocatedMax))
		hasNaN := false
		for range count {
			r.atKey(nil)
			key := readKey(r)
			isNaN := !isEqual(key, key)
			if _, isRepeated := values[key]; isRepeated || isNaN && hasNaN {
				r.refuseRepeatedKey(key)
			}
			hasNaN = hasNaN || isNaN
			r.atKey(key)
			values[key] = read(r)
		}
		r.leave()
		return values
	}
}

func isEqual[T comparable](one, other T) bool { return one == other }

// keySet finds the repeated keys of a list of entries.
type keySet map[any]bool

func (seen keySet) add(t *trail, key any) {
	identity := key
	switch key.(type) {
	case string:
	case []any, []byte, map[string]any, []MapEntry[any, any]:
		// JavaScript compares these by their address.
		return
	default:
		identity = [1]string{fmt.Sprintf("%T %v", key, key)}
	}
	if seen[identity] {
		t.refuseRepeatedKey(key)
	}
	seen[identity] = true
}

func writeEntries[K, V any](writeKey func(*writer, K), write func(*writer, V)) func(*writer, []MapEntry[K, V]) {
	return func(w *writer, values []MapEntry[K, V]) {
		entries, seen := w.begin(), keySet{}
		for _, entry := range values {
			writeEntry(&entries, entry.Key, entry.Value, writeKey, write)
			seen.add(&w.trail, entry.Key)
		}
		entries.endMap()
	}
}

func readEntries[K, V any](readKey func(*reader) K, read func(*reader) V) func(*reader) []MapEntry[K, V] {
	return func(r *reader) []MapEntry[K, V] {
		count := r.begin(rowMap, "a map")
		r.countElements(count)
		entries, seen := make([]MapEntry[K, V], 0, min(count, preallocatedMax)), keySet{}
		for range count {
			r.atKey(nil)
			key := readKey(r)
			seen.add(&r.trail, key)
			r.atKey(key)
			entries = append(entries, MapEntry[K, V]{key, read(r)})
		}
		r.leave()
		return entries
	}
}
