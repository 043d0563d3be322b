#!/usr/bin/env bash
# Runs the manual's recipe for a report from a container, and again with a baseline. This needs a Docker engine.
#
#   tests/release/packages/testing-recipe.sh IMAGE
set -euo pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd) image=$1 name=shardlet-recipe-$$ work=$(mktemp -d)
node=$("$root/tests/node.sh")
trap 'docker rm -fv "$name" >/dev/null 2>&1; rm -rf "$work"' EXIT
cd "$work"

cat >suite.cjs <<END
const client = new (require('$root/tests/node_modules/mongodb').MongoClient)('mongodb://' + process.argv[2]);
const c = client.db('shop').collection('orders');
c.insertOne({ n: 1 }).then(() => c.updateMany({}, { \$inc: { n: 1 } }, { comment: 'Orders.java:7' }))
  .catch(error => console.log(error.name)).finally(() => client.close());
END
cat >run-your-tests <<END
"$node" suite.cjs "\$(docker port $name 27017)"
docker exec $name shardlet report --json >report.json
END
chmod +x run-your-tests

# Prints the recipe with a free port, the test's names and further options for `docker run`.
recipe() {
  sed -n '/^### In a container/,/^### W/s/^    //p' "$root/deploy/docs/testing-applications.md" |
    sed "s/ db\b/ $name/; s/:27017:/::/; s| shardlet cluster| $1 $image cluster|"
}

timeout 300 bash -c "$(recipe '')" | tee first.txt
grep -q 'Failed: --failOn' first.txt
grep -q Orders.java:7 report.html
install -m 644 report.json baseline.json
timeout 300 bash -ec "$(recipe "-v $work/baseline.json:/baseline.json -e SHARDLET_BASELINE=/baseline.json")"
grep -q 'spared 1 accepted' report.html
