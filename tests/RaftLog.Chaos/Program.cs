using System.Globalization;
using RaftLog.Chaos;
using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Disks;
using RaftLog.Chaos.Groups;
using RaftLog.Chaos.Limits;
using RaftLog.Chaos.Operations;
using RaftLog.Chaos.Power;
using RaftLog.Chaos.Queues;
using RaftLog.Chaos.Racks;
using RaftLog.Chaos.Releases;
using RaftLog.Chaos.Replicas;
using RaftLog.Chaos.Soak;
using RaftLog.Chaos.Tiering;
using RaftLog.Chaos.Transactions;

const string Suites =
    "kill|fsync-order|startup|disk-full|bad-start|memory|memory-budget|open-files|cluster|failover|many-partitions|one-lost|wiped-seeds|rolled-back|lost-majority|power-cuts|power-control|disk-faults|slow-disk|thin-link|growth|balancer|compaction|tiering|tiering-chaos|clients|follower-fetch|groups|group-failover|transactions|queues|delays|elections|leader-kills|disposals|operations|securing|racks|rotation|soak|upgrade|downgrade|record-fixtures";

// Real processes under real faults; docs/internals/testing/chaos.md lists the suites and their arguments. Usage:
//   dotnet run -c Release --project tests/RaftLog.Chaos -- SUITE BROKER [ARGUMENTS]
//   dotnet run -c Release --project tests/RaftLog.Chaos -- compare-replicas DATADIR DATADIR...
// BROKER is the broker's executable (`dotnet publish broker -c Release -o DIR` makes one).
if (args is [ConfluentMemberHost.Mode, ..])
    return ConfluentMemberHost.Run(args[1..]);
if (args is [ConfluentWorker.Mode, ..])
    return ConfluentWorker.Run(args[1..]);
if (args is [QueueWorker.Mode, var servers, var queue])
    return await QueueWorker.RunAsync(servers, queue);
if (args is [LibrdkafkaQueueWorker.Mode, _, _])
    return LibrdkafkaQueueWorker.Run(args[1], args[2]);
if (args.Length < 2)
{
    Console.Error.WriteLine($"usage: RaftLog.Chaos {Suites} BROKER [ARGUMENTS]");
    Console.Error.WriteLine("       RaftLog.Chaos compare-replicas DATADIR DATADIR...");
    return 2;
}

if (args[0] == "compare-replicas")
    return ReplicaComparison.Run(args[1..]);

Mounts.EnterNamespace(args);
string[] broker = [args[1]];
var verdict = new Verdict();

// An unhandled exception on another thread would otherwise end the program before it prints the totals.
AppDomain.CurrentDomain.UnhandledException += (_, failure) =>
{
    verdict.Abort((Exception)failure.ExceptionObject);
    Environment.Exit(verdict.Close());
};
try
{
    switch (args[0])
    {
        case "kill":
            await new KillSuite(
                broker,
                Number(2, 15),
                Number(3, Environment.TickCount),
                Number(4, 1),
                verdict
            ).RunAsync();
            break;
        case "fsync-order":
            await new FsyncOrderSuite(args[1], verdict).RunAsync();
            break;
        case "startup":
            await new StartupSuite(broker, Number(2, 1), verdict).RunAsync();
            break;
        case "disk-full":
            await new DiskFullSuite(broker, verdict).RunAsync();
            break;
        case "bad-start":
            await new BadStartSuite(broker, verdict).RunAsync();
            break;
        case "memory":
            await new MemorySuite(broker, Number(2, 60), verdict).RunAsync();
            break;
        case "memory-budget":
            using (var suite = new MemoryBudgetSuite(broker, Number(2, 128), Number(3, 1), verdict))
                await suite.RunAsync();
            break;
        case "open-files":
            await new OpenFilesSuite(broker, Number(2, 5000), verdict).RunAsync();
            break;
        case "cluster":
            var length = args.Length > 2 ? args[2] : "short";
            if (FaultCounts.Named(length) is not { } faults)
            {
                Console.Error.WriteLine($"unknown length '{length}': short|long|brief|zombies|ends|restores|alone");
                return 2;
            }

            var (brokers, copies) = length == "alone" ? (1, 1) : (3, Replicas(5, least: 1));
            using (
                var suite = new ClusterSuite(
                    broker,
                    faults,
                    brokers,
                    copies,
                    Number(3, Environment.TickCount),
                    Number(4, 1),
                    verdict
                )
            )
                await suite.RunAsync();
            break;
        case "failover":
            await new FailoverSuite(broker, Number(2, 15), Number(3, 1), Replicas(4, least: 2), verdict).RunAsync();
            break;
        case "many-partitions":
            await new ManyPartitionsSuite(broker, Number(2, 1000), Number(3, 1), verdict).RunAsync();
            break;
        case "power-cuts":
            await new PowerCutsSuite(broker, Number(2, 20), Number(3, Environment.TickCount), verdict).RunAsync();
            break;
        case "slow-disk":
            await new SlowDiskSuite(broker, verdict).RunAsync();
            break;
        case "thin-link":
            await new ThinLinkSuite(broker, verdict).RunAsync();
            break;
        case "power-control":
            await new PowerControlSuite(broker, verdict).RunAsync();
            break;
        case "disk-faults":
            await new DiskFaultsSuite(args[1], Replicas(2, least: 2), verdict).RunAsync();
            break;
        case "groups":
            if (GroupFaultCounts.Named(args.Length > 2 ? args[2] : "short") is not { } groupFaults)
            {
                Console.Error.WriteLine($"unknown length '{args[2]}': short|long");
                return 2;
            }

            using (
                var suite = new GroupsSuite(
                    broker,
                    groupFaults,
                    Number(3, Environment.TickCount),
                    Number(4, 1),
                    verdict
                )
            )
                await suite.RunAsync();
            break;
        case "group-failover":
            await new GroupFailoverSuite(broker, Number(2, 1000), Number(3, 5), Number(4, 1), verdict).RunAsync();
            break;
        case "transactions":
            if (TransactionFaultCounts.Named(args.Length > 2 ? args[2] : "short") is not { } transactionFaults)
            {
                Console.Error.WriteLine($"unknown length '{args[2]}': short|long");
                return 2;
            }

            await new TransactionsSuite(
                broker,
                transactionFaults,
                Number(3, Environment.TickCount),
                Number(4, 1),
                verdict
            ).RunAsync();
            break;
        case "queues":
            await new QueuesSuite(broker, Number(2, 100_000), Number(3, 60), verdict).RunAsync();
            break;
        case "delays":
            await new DelaysSuite(broker, Number(2, 50_000), verdict).RunAsync();
            break;
        case "elections":
            var changes = args.Length > 2 && args[2] == "long" ? 200 : 20;
            using (
                var suite = new ElectionsSuite(
                    broker,
                    ElectionPlan.OfChanges(changes),
                    Number(3, Environment.TickCount),
                    Replicas(4, least: 2),
                    verdict
                )
            )
                await suite.RunAsync();
            break;
        case "leader-kills":
            using (
                var suite = new ElectionsSuite(
                    broker,
                    ElectionPlan.OfKills(Number(2, 20)),
                    Number(3, Environment.TickCount),
                    replicas: 3,
                    verdict
                )
            )
                await suite.RunAsync();
            break;
        case "disposals":
            await new DisposalSuite(
                broker,
                Number(2, 1000),
                Number(3, Environment.TickCount),
                Number(4, 1),
                verdict
            ).RunAsync();
            break;
        case "one-lost":
            await new OneLostSuite(broker, Number(2, 1), verdict).RunAsync();
            break;
        case "wiped-seeds":
            await new WipedSeedsSuite(broker, verdict).RunAsync();
            break;
        case "rolled-back":
            await new RolledBackSuite(broker, verdict).RunAsync();
            break;
        case "lost-majority":
            await new LostMajoritySuite(broker, verdict).RunAsync();
            break;
        case "compaction":
            await new CompactionSuite(
                broker,
                Number(2, 500_000),
                Number(3, 100_000),
                Number(4, Environment.TickCount),
                verdict
            ).RunAsync();
            break;
        case "balancer":
            await new BalancerSuite(broker, Number(2, 48), Number(3, 1500), verdict).RunAsync();
            break;
        case "tiering" or "tiering-chaos":
            if (Programs.Find(args.Length > 2 ? args[2] : "weed") is not { } store)
                verdict.Skip(
                    args[0],
                    "the store is not installed; conda-forge has seaweedfs and garage, and npm has azurite"
                );
            else if (args[0] == "tiering")
                await new TieringSuite(broker, store, Number(3, 256), Number(4, 10), verdict).RunAsync();
            else
                await new TieringChaosSuite(
                    broker,
                    store,
                    Number(3, 12),
                    Number(4, Environment.TickCount),
                    verdict
                ).RunAsync();
            break;
        case "growth":
            await new GrowthSuite(broker, verdict).RunAsync();
            break;
        case "operations":
            await new OperationsSuite(
                args[1],
                args.ElementAtOrDefault(4),
                args.Length > 2 ? args[2] : "docs/operating/runbook.md",
                Number(3, 1),
                verdict
            ).RunAsync();
            break;
        case "securing":
            await new SecuringSuite(
                args[1],
                args.ElementAtOrDefault(3),
                "docs/operating/runbook.md",
                "docs/operating/security/securing-a-live-cluster.md",
                Number(2, 1),
                verdict
            ).RunAsync();
            break;
        case "racks":
            await new RackLossSuite(broker, args[3], Number(2, 1), verdict).RunAsync();
            break;
        case "rotation" when Programs.Find("weed") is { } weed:
            await new RotationSuite(broker, args[2], weed, verdict).RunAsync();
            break;
        case "soak" when Programs.Find("weed") is { } weed:
            await new SoakSuite(
                broker,
                weed,
                TimeSpan.FromMinutes(Number(2, 120)),
                Number(3, Environment.TickCount),
                verdict
            ).RunAsync();
            break;
        case "rotation" or "soak":
            verdict.Skip(args[0], "the store is not installed; conda-forge has seaweedfs");
            break;
        case "upgrade":
            await new UpgradeSuite(args[1], args[2], Number(3, FormatLevel.Tiering), verdict).RunAsync();
            break;
        case "record-fixtures":
            await new FixtureRecorder(args[1], Number(2, 1), args[3], verdict).RunAsync();
            break;
        case "downgrade":
            await new DowngradeSuite(broker, args[2], args[3], verdict).RunAsync();
            break;
        case "follower-fetch":
            using (var suite = new FollowerFetchSuite(broker, verdict))
                await suite.RunAsync(Number(2, 1));
            break;
        case "clients":
            await new ClientsSuite(broker, Number(2, 5), verdict).RunAsync();
            break;
        default:
            Console.Error.WriteLine($"unknown suite '{args[0]}': {Suites}");
            return 2;
    }
}
catch (Exception e)
{
    verdict.Abort(e);
}

return verdict.Close();

int Number(int place, int otherwise) =>
    args.Length > place ? int.Parse(args[place], CultureInfo.InvariantCulture) : otherwise;

// Failover suites need more than one replica.
int Replicas(int place, int least)
{
    var count = Number(place, 3);
    if (count >= least && count <= 3)
        return count;
    Console.Error.WriteLine($"{args[0]} runs with {least} to 3 replicas, not with {count}");
    Environment.Exit(2);
    return 0;
}
