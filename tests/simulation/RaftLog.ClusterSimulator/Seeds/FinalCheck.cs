using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>Lets the clients finish in a healthy cluster, and compares its topics with the ledger.</summary>
internal sealed class FinalCheck(Deployment deployment)
{
    /// <summary>Longer than a transaction's timeout, a share group's lock and a rebalance together.</summary>
    private static readonly TimeSpan ProgressTimeMax = TimeSpan.FromSeconds(90);

    private readonly World _world = deployment.World;
    private readonly Ledger _ledger = deployment.Ledger;
    private readonly Workload _workload = deployment.Workload;
    private readonly KafkaClient _client = new(deployment.Site.Cluster, "checker");

    private IEnumerable<ClientProgram> Writers => _workload.Programs.Where(static program => program.IsWriting);

    internal async Task RunAsync()
    {
        _workload.MayWrite = false;
        if (!await _world.UntilAsync(() => !Writers.Any(), ProgressTimeMax))
            _world.Fail("ProducersAdvance", string.Join(", ", Writers));
        var inputs = await ReadAsync(readsCommitted: true, Topics.Events);
        List<Shortfall> shortfalls = [];
        await _world.UntilAsync(
            async () => (shortfalls = await FindShortfallsAsync(inputs)).Count == 0,
            ProgressTimeMax,
            TimeSpan.FromSeconds(2)
        );
        shortfalls.ForEach(Fail);

        // The processor may still be writing. Its transaction must end by its timeout.
        _workload.Stop(static _ => true);
        var outputs = await ReadAsync(readsCommitted: true, Topics.Results);
        var log = new FinalLog(
            await ReadAsync(readsCommitted: false, Topics.Events, Topics.Results),
            [.. inputs, .. outputs],
            _ledger.Trimmed
        );
        _ledger.Records.Check(log);
        _ledger.Transactions.Check(log);
        _ledger.Groups.CheckFetches();
        foreach (
            var copies in Outputs
                .ByInput($"{Application.Processor}", outputs)
                .Where(copies => copies.Count() > 1 && _ledger.Losses.All.Count == 0)
        )
            _world.Fail("ProcessingIsExactlyOnce", string.Join(" and ", copies));
        await CheckSchemasAsync();
        _world.Counts["acknowledged records"] = _ledger.Records.AcknowledgedCount;
    }

    private async Task<List<Shortfall>> FindShortfallsAsync(List<Record> inputs)
    {
        var outputs = await ReadAsync(readsCommitted: true, Topics.Results);
        var letters = (await ReadAsync(readsCommitted: true, Topics.DeadLetters))
            .Select(static letter => letter.Value)
            .ToHashSet();
        return [.. _workload.Readers.Select(ShortfallOf).Where(static shortfall => shortfall.Records.Count > 0)];

        Shortfall ShortfallOf(Application group)
        {
            var (name, due) = (
                $"{group}",
                inputs.FindAll(input => group != Application.Queue || !letters.Contains(input.Value))
            );
            var undelivered = _ledger.Groups.Undelivered(name, due).ToList();
            if (undelivered.Count > 0 || !_workload.HasOutputs(group))
                return new("GroupsReceiveEveryRecord", group, undelivered);
            var finished = Outputs.ByInput(name, outputs);
            return new(
                "FinishedInputHasOutput",
                group,
                due.FindAll(input =>
                    !finished.Contains(input.Value)
                    && !_ledger.Groups.MayLackOutput(name, input)
                    && !_ledger.Trimmed.Contains(input.Value)
                )
            );
        }
    }

    private void Fail(Shortfall shortfall)
    {
        var (claim, group, records) = shortfall;
        List<ClientProgram> members = [.. _workload.Programs.Where(program => program.Application == group)];
        _world.Fail(
            claim,
            $"{group} lacks {records.Count} records, such as {records[0]}; members: {string.Join(", ", members)}"
        );
    }

    private async Task CheckSchemasAsync()
    {
        var registry = new SchemaClient(_client, _ledger.Schemas);
        foreach (var (id, field) in _ledger.Schemas.Durable)
        {
            if (!await _world.UntilAsync(() => registry.HasAsync(id, field), ProgressTimeMax, TimeSpan.FromSeconds(5)))
                _world.Fail("SchemaIdsKeepTheirMeaning", $"schema id {id} is gone, or has changed");
        }
    }

    /// <summary>Reads topics up to their high watermarks, which needs every transaction to end.</summary>
    private async Task<List<Record>> ReadAsync(bool readsCommitted, params string[] topics)
    {
        List<Record> records = [];
        foreach (var partition in deployment.Swarm.PartitionsOf(topics))
        {
            var reader = new PartitionReader(_client, partition, PartitionReader.Earliest)
            {
                ReadsCommitted = readsCommitted,
            };
            if (await reader.ReadAsync(ProgressTimeMax) is { } read)
                records.AddRange(read);
            else
                _world.Fail(
                    "TransactionsEnd",
                    $"{partition} cannot be read beyond offset {reader.Position}: {_client.LastError}"
                );
        }

        return records;
    }

    /// <summary>The inputs that a group has not received, or that lack its output.</summary>
    private sealed record Shortfall(string Claim, Application Group, List<Record> Records);
}
