-- needs: whizbang_operator
-- Records how many members a plan judged, and how many of those were ready.
-- $1 operation  $2 looked at  $3 ready
UPDATE whizbang_operator.operations SET judged = $2, ready = $3 WHERE operation_id = $1
