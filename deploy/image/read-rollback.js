// A mongosh script that prints the first documents of a member's latest rollback. The member's volume must be mounted
// at /data, as in deploy/docs/tutorial-docker.md.
/* global print, rs */
const SHOWN = 3;
const file = rs.status().rollbacks?.history.at(-1)?.files[0];
if (!file) throw new Error('This member has no rollback file.');

const documents = [];
require('bson').deserializeStream(require('fs').readFileSync(file.path), 0, Math.min(SHOWN, file.documents), documents, 0);
print(documents);
