<?php
// This test moves money in a transaction, and kills the primary between the two writes.

declare(strict_types=1);

use MongoDB\Driver\{BulkWrite, Command, Manager, Query, Session};
use MongoDB\Driver\Exception\RuntimeException as DriverException;

const DATABASE = 'shardlet_example';
const ACCOUNTS = DATABASE . '.accounts';

function runCommand(Manager $manager, string $database, array $command): object
{
    return $manager->executeCommand($database, new Command($command))->toArray()[0];
}

function updateAccount(Manager $manager, Session $session, string $id, array $update): void
{
    $write = new BulkWrite();
    $write->update(['_id' => $id], $update, ['upsert' => true]);
    $manager->executeBulkWrite(ACCOUNTS, $write, ['session' => $session]);
}

/** Kills the primary of the replica set that stores an account. The member restarts after five seconds. */
function killPrimary(Manager $manager, string $id): void
{
    // A router has no setName, but its query plan names the shard.
    $explain = ['explain' => ['find' => 'accounts', 'filter' => ['_id' => $id]]];
    $set = runCommand($manager, 'admin', ['hello' => 1])->setName
        ?? runCommand($manager, DATABASE, $explain)->queryPlanner->winningPlan->shards[0]->shardName;
    runCommand($manager, 'admin', ['shardletFault' => 'kill', 'what' => "$set-primary", 'for' => '5s']);
}

function check(bool $condition, string $failure): void
{
    if (!$condition) {
        throw new AssertionError($failure);
    }
}

$uri = getenv('MONGODB_URI') ?: throw new RuntimeException('MONGODB_URI is not set.');
// By default, this driver fails at once if the set has no primary. The option makes it wait for the election.
$manager = new Manager($uri, ['serverSelectionTryOnce' => false]);
$session = $manager->startSession();
updateAccount($manager, $session, 'checking', ['$set' => ['balance' => 100]]);
updateAccount($manager, $session, 'savings', ['$set' => ['balance' => 0]]);

for ($attempt = 1; ; $attempt++) {
    $session->startTransaction();
    try {
        updateAccount($manager, $session, 'checking', ['$inc' => ['balance' => -30]]);
        if ($attempt === 1) {
            killPrimary($manager, 'checking');
        }
        updateAccount($manager, $session, 'savings', ['$inc' => ['balance' => 30]]);
        $session->commitTransaction();
        break;
    } catch (DriverException $error) {
        if ($session->isInTransaction()) {
            $session->abortTransaction();
        }
        // Only this label guarantees that the transaction has not committed.
        if (!$error->hasErrorLabel('TransientTransactionError') || $attempt === 10) {
            throw $error;
        }
    }
}

check($attempt > 1, 'The failover did not interrupt the transaction.');
foreach (['checking' => 70, 'savings' => 30] as $id => $expected) {
    $balance = $manager->executeQuery(ACCOUNTS, new Query(['_id' => $id]))->toArray()[0]->balance;
    check($balance === $expected, "The balance of $id is $balance instead of $expected.");
}
echo "PASS: The transfer took $attempt attempts and was applied once.\n";
