using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Cases;

/// <summary>
/// Informational workloads outside the acceptance table. They run once on all systems, without bounds.
/// </summary>
internal static class Matrix
{
    private static readonly int[] RecordSizes = [100, 1024];
    private static readonly int[] PartitionCounts = [1, 16, 100];
    private static readonly int[] Lingers = [0, 1, 5];
    private static readonly int[] BatchSizes = [16 << 10, 1 << 20];

    internal static IEnumerable<Contender> Contenders(TimeSpan duration, TimeSpan warmUp)
    {
        foreach (var brokers in (int[])[3, 1])
        {
            foreach (var kind in (SystemKind[])[SystemKind.RaftLog, SystemKind.Kafka])
            {
                var system = new SystemSpec(kind, brokers);
                foreach (var workload in Workloads(duration, warmUp, brokers))
                foreach (var level in Levels(kind, workload))
                    yield return new Contender(system, level);
            }
        }
    }

    private static IEnumerable<Workload> Workloads(TimeSpan duration, TimeSpan warmUp, int brokers)
    {
        var client = new Workload
        {
            Driver = Driver.Client,
            Duration = duration,
            WarmUp = warmUp,
        };
        foreach (var bytes in RecordSizes)
        {
            foreach (var partitions in PartitionCounts)
            {
                var sized = client with
                {
                    RecordBytes = bytes,
                    Partitions = partitions,
                    BytesMax = bytes < 1024 ? 512 << 20 : client.BytesMax,
                };
                yield return sized;
                foreach (var batch in BatchSizes)
                    yield return sized with
                    {
                        Driver = Driver.Raw,
                        BatchBytes = batch,
                    };
            }
        }

        foreach (var linger in Lingers)
            yield return client with
            {
                LingerMs = linger,
                BatchBytes = 16 << 10,
            };
        yield return client with
        {
            Driver = Driver.OpenLoop,
        };
        yield return client with
        {
            Driver = Driver.OneInFlight,
            Partitions = 1,
        };
        yield return client with
        {
            Driver = Driver.CatchUp,
        };
        var steady = client with { Driver = Driver.FanOut, RatePerSecond = 30_000 };
        foreach (var batch in BatchSizes)
            yield return steady with
            {
                BatchBytes = batch,
            };
        yield return steady with
        {
            BatchBytes = BatchSizes[0],
            Consumers = 5,
        };
        if (brokers == 1)
            yield break;
        foreach (var protocol in (int[])[2, 1])
            yield return client with
            {
                Driver = Driver.Transactions,
                Partitions = 5,
                TransactionProtocol = protocol,
            };
        yield return client with
        {
            Driver = Driver.Idle,
            Partitions = 1000,
        };
        yield return client with
        {
            Driver = Driver.Raw,
            BatchBytes = 16 << 10,
            Partitions = 1000,
        };
    }

    private static IEnumerable<Workload> Levels(SystemKind kind, Workload workload)
    {
        if (workload.Driver is Driver.Idle or Driver.CatchUp)
        {
            yield return workload;
            yield break;
        }

        if (kind == SystemKind.RaftLog)
        {
            yield return AcceptanceTable.Fsynced(workload);
            yield return AcceptanceTable.InMemory(workload);
        }
        else
        {
            yield return workload;
            yield return AcceptanceTable.Flushing(workload);
        }

        if (workload.Driver == Driver.Raw)
            yield return workload with
            {
                Acks = 1,
            };
    }
}
