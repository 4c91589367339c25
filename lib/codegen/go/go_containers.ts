/**
 * The Go source of the list, map and byte types that the `codegen.go` macro uses. They are needed because
 * `encoding/json` writes a plain nil slice or map as null.
 */
export const CONTAINERS: Readonly<Record<string, string>> = {
  ListOf: `// ListOf is a slice that JSON always has as an array.
type ListOf[T any] []T

// MarshalJSON writes nil as [], and uint8 items as numbers.
func (v ListOf[T]) MarshalJSON() ([]byte, error) {
	items := make([]any, len(v))
	for index := range v {
		items[index] = v[index]
	}
	return json.Marshal(items)
}`,
  MapOf: `// MapOf is a map that JSON always has as an object.
type MapOf[K comparable, V any] map[K]V

// MarshalJSON writes nil as {}.
func (v MapOf[K, V]) MarshalJSON() ([]byte, error) {
	if v == nil {
		return []byte("{}"), nil
	}
	return json.Marshal(map[K]V(v))
}`,
  ByteSlice: `// ByteSlice holds bytes that JSON always has as base64.
type ByteSlice []byte

// MarshalJSON writes nil as "".
func (v ByteSlice) MarshalJSON() ([]byte, error) {
	return json.Marshal(append([]byte{}, v...))
}`,
};
