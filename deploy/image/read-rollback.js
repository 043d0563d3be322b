// A mongosh script that prints the first documents of a member's latest rollback file. The member's volume must be
// mounted at /data, as in deploy/docs/tutorial-docker.md.
/* global print, rs */
const SHOWN = 3;
const { rollbacks = { history: [] } } = rs.status();
const file = rollbacks.history.flatMap(rollback => rollback.files).pop();
if (!file) throw new Error('This member has no rollback file.');

const documents = [];
require('bson').deserializeStream(require('fs').readFileSync(file.path), 0, Math.min(SHOWN, file.documents), documents, 0);
print(documents);
