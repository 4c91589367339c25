// C++ reads the headers, and two clients link that each have their own runtime.
#include "names.h"
#include "other.h"
#include "suite.h"
#include "types.h"
#include "vectors.h"

int main() {
    cell_options nowhere = {"nobody", "missing", 0};
    SuiteClient *one = suite_client_new(&nowhere);
    OtherClient *other = other_client_new(&nowhere);
    cell_error *error = nullptr;
    bool are_missing = suite_add(one, 1, 2, nullptr, nullptr) == CELL_NOT_FOUND &&
                       other_add(other, 1, 2, nullptr, &error) == CELL_NOT_FOUND;
    cell_free(error);
    suite_client_free(one);
    other_client_free(other);
    return are_missing ? 0 : 1;
}
