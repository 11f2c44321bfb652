using static RaftLog.Client.Tests.Hosting.Model.Operation;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>Runs the operations of one <see cref="Plan"/>, heals everything, and makes the final checks.</summary>
internal sealed class ModelRun : IDisposable
{
    /// <summary>The ticks before the first check for a dead member. The interval doubles.</summary>
    private const int StallTicks = 50;

    /// <summary>The ticks that an expired member gets to show that it still reads.</summary>
    private const int ZombieTicks = 15;

    /// <summary>Without these a member can neither stay in its group nor start a partition.</summary>
    private static readonly string[] CoordinatorApis =
    [
        "ConsumerGroupHeartbeat",
        "ShareGroupHeartbeat",
        "Heartbeat",
        "JoinGroup",
        "SyncGroup",
        "OffsetFetch",
        "OffsetCommit",
    ];

    private readonly Plan _plan;
    private readonly ModelRunState _scene;
    private readonly Observer _observer;
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<string, (Member Member, CancellationTokenSource Stop, Task Running)> _members = [];
    private readonly List<InputReader> _readers = [];

    /// <summary>The producers of the plan, and a last one that is never cut off.</summary>
    private readonly Sender[] _senders;

    /// <summary>Work that ends by itself once everything is healed.</summary>
    private readonly List<(Task Task, string Name)> _pending = [];

    /// <summary>Work that ends with <see cref="_stop"/>.</summary>
    private readonly List<Task> _background = [];

    private ModelRun(ModelCluster cluster, Plan plan)
    {
        (_plan, _scene) = (plan, new ModelRunState(cluster, plan.Workload));
        _observer = new Observer(_scene);
        _senders = [.. Enumerable.Range(0, Plan.Producers + 1).Select(i => new Sender(_scene, Plan.ProducerName(i)))];
    }

    private ModelCluster Cluster => _scene.Cluster;

    private History History => _scene.History;

    private IEnumerable<string> OutputTopics =>
        _plan.Workload.IsHosted ? [_scene.Output, _scene.DeadLetters]
        : _plan.Workload.HasOutput ? [_scene.Output]
        : [];

    /// <summary>Runs a plan. After a violation the cluster is not fit for another run.</summary>
    internal static async Task<History> RunAsync(ModelCluster cluster, Plan plan)
    {
        using var run = new ModelRun(cluster, plan);
        using var end = new CancellationTokenSource();
        var clock = run.History.Start("clock", () => run._scene.Clock.RunAsync(end.Token));
        await Task.WhenAny(clock, run.History.Start("model", run.RunAsync));
        await Task.WhenAny(clock, run.History.Start("model", run.ShutDownAsync));
        await end.CancelAsync();
        await clock;
        return run.History;
    }

    public void Dispose() => _stop.Dispose();

    private async Task RunAsync()
    {
        await Task.WhenAll([
            Cluster.CreateTopicAsync(_scene.Input, _scene.Partitions),
            .. OutputTopics.Select(t => Cluster.CreateTopicAsync(t, partitions: 1)),
        ]);
        if (_plan.Workload.IsQueue)
            await Cluster.CreateQueueAsync(_scene.Group, _scene.DeadLetters);
        StartInBackground("observer", _observer.WatchCommitsAsync);
        foreach (var operation in _plan.Operations.TakeWhile(_ => History.Violation is null))
        {
            History.Note("model", operation.ToString());
            await ExecuteAsync(operation);
        }

        if (History.Violation is null)
            await FinishAsync();
    }

    private Task ExecuteAsync(Operation operation)
    {
        switch (operation)
        {
            case ReadBacklog read:
                return _scene.AwaitAsync(
                    History.Start("backlog", () => BacklogCheck.RunAsync(_scene, read.UsesReader, _stop.Token)),
                    "reading the backlog"
                );
            case SendOddTimestamp send:
                var value = _scene.Ledger.NewItem(ItemKind.Plain).Value;
                var writing = History.Start("raw", () =>
                    Cluster.WriteRawAsync(
                        _scene.Input,
                        send.Partition % _scene.Partitions,
                        send.Timestamp,
                        value,
                        _stop.Token
                    )
                );
                return _scene.AwaitAsync(writing, "the raw write");
            case ExpireMember expiry:
                return ExpireAsync(expiry);
            case TakeDown down:
                return Cluster.TakeDownAsync(down);
            case AddPartition:
                return AddPartitionAsync();
            case RecreateTopic recreation:
                return RecreateAsync(recreation);
            case Wait wait:
                return _scene.Clock.WaitAsync(wait.Ticks);
            case Heal:
                return HealAsync();
            case Converge:
                return ConvergeAsync();
            default:
                Begin(operation);
                return Task.CompletedTask;
        }
    }

    /// <summary>Begins an operation that the plan does not wait for.</summary>
    private void Begin(Operation operation)
    {
        switch (operation)
        {
            case Send send:
                _pending.Add((_senders[send.Producer].SendAsync(send), send.ToString()));
                break;
            case Join join:
                AddMember(join.Member);
                break;
            case Leave leave:
                RemoveMember(leave);
                break;
            case Read read:
                _readers.Add(new InputReader(_scene, read));
                StartInBackground(read.Reader, _readers[^1].RunAsync);
                break;
            case MoveLeader move:
                _pending.Add(
                    (History.Start("model", () => MoveLeaderAsync(move.Partition % _scene.Partitions)), move.ToString())
                );
                break;
            case CutOff cut:
                CutOffClient(
                    cut.Client,
                    cut.Broker,
                    cut.IsSilent,
                    cut.Apis.Split(',', StringSplitOptions.RemoveEmptyEntries)
                );
                break;
            case FailRequests fail:
                foreach (var faults in Cluster.FaultsOf())
                    faults.FailNext(fail.Api, fail.Error, fail.Times);
                break;
            case LoseResponses lose:
                foreach (var faults in Cluster.FaultsOf())
                    faults.LoseNextAnswer(lose.Api, lose.Times);
                break;
            case ResetConnections reset:
                Cluster.FaultsOf(reset.Broker).Single().CutConnections();
                break;
            default:
                throw new ArgumentException($"{operation} has no implementation.", nameof(operation));
        }
    }

    private void StartInBackground(string name, Func<CancellationToken, Task> work) =>
        _background.Add(History.Start(name, () => work(_stop.Token)));

    private void AddMember(string name)
    {
        Member member = _plan.Workload.IsHosted ? new HostedMember(_scene, name) : new ConsumerMember(_scene, name);
        var stop = new CancellationTokenSource();
        _scene.Ownership.Add(name);
        _members.Add(name, (member, stop, History.Start(name, () => member.RunAsync(stop.Token))));
    }

    private void RemoveMember(Leave leave)
    {
        _members.Remove(leave.Member, out var member);
        if (leave.Crashes)
            member.Member.PrepareCrash();
        _pending.Add((Task.WhenAll(member.Stop.CancelAsync(), member.Running), leave.ToString()));
    }

    private void CutOffClient(string client, int broker, bool isSilent, string[] apis)
    {
        foreach (var faults in Cluster.FaultsOf(broker))
        {
            if (isSilent)
                faults.SilenceClient(client, apis);
            else
                faults.DisconnectClient(client, apis);
        }
    }

    private async Task MoveLeaderAsync(int partition)
    {
        try
        {
            await Cluster.MoveLeaderAsync(_scene.Input, partition, CancellationToken.None);
        }
        catch (RaftLogException e)
        {
            History.Note("model", e.Message);
        }
    }

    private async Task AddPartitionAsync()
    {
        await Cluster.GrowTopicAsync(_scene.Input, _scene.Partitions + 1);
        _scene.Partitions++;
    }

    private async Task ExpireAsync(ExpireMember expiry)
    {
        CutOffClient(expiry.Member, broker: 0, expiry.IsSilent, CoordinatorApis);
        _scene.Clock.Advance(ModelCluster.SessionTimeout + TimeSpan.FromSeconds(1));
        _scene.Ownership.Forbid(expiry.Member, _scene.Ledger.NextId);
        await ExpireSessionsAsync();
        await FillAsync(_senders[^1], records: 1);
        await _scene.Clock.WaitAsync(ZombieTicks);
    }

    private Task ExpireSessionsAsync() =>
        _scene.Ownership.ExpelAsync(() =>
            Cluster.Time.AdvanceAsync(ModelCluster.SessionTimeout + TimeSpan.FromSeconds(1))
        );

    private Task FillAsync(Sender sender, int records) =>
        _scene.AwaitAsync(sender.FillAsync(records, _stop.Token), "writing to every partition");

    private async Task RecreateAsync(RecreateTopic recreation)
    {
        await Cluster.BringBackAsync();
        var log = await CheckLogAsync();
        foreach (var member in _members.Keys.Where(_ => recreation.Unnoticed))
            CutOffClient(member, broker: 0, isSilent: false, ["Fetch", "Metadata"]);

        // With KIP-848 a partition of the new topic may be assigned while another member has the old one with the same
        // name.
        await _scene.Ownership.ExpelAsync(async () =>
        {
            _scene.Ledger.NextEpoch();
            await Cluster.DeleteTopicAsync(_scene.Input);
            await Cluster.CreateTopicAsync(_scene.Input, _scene.Partitions);
            _scene.Ledger.NextEpoch();
        });

        // Stale offsets do the most harm when they are also valid in the new topic.
        await FillAsync(
            _senders[^1],
            records: (int)Math.Min(30, log.Select(static e => e.Offset).DefaultIfEmpty().Max() + 3)
        );
        if (recreation.Unnoticed)
            await HealAsync();
    }

    /// <summary>
    /// Reads the input topic, compares it with the acknowledgements, and makes all its records known.
    /// </summary>
    private async Task<List<Entry>> CheckLogAsync()
    {
        var known = _scene.Ledger.Known();
        List<Entry>? log = null;
        await _scene.AwaitAsync(async () =>
            (log = await _observer.TryReadAsync(_scene.Input, _stop.Token)) is null ? "the input cannot be read" : null
        );
        if (log is null)
            return [];
        _scene.Ledger.CheckLog(known, log);
        foreach (var entry in log)
            _scene.Ledger.Locate(entry, _scene.Ledger.Epoch);
        return log;
    }

    private Task HealAsync()
    {
        _scene.Ownership.AllowAll();
        return Cluster.HealAsync();
    }

    private async Task ConvergeAsync()
    {
        await HealAsync();
        await AwaitGroupAsync(() =>
        {
            _pending.RemoveAll(static p => p.Task.IsCompleted);
            if (_pending.Count > 0)
                return ValueTask.FromResult<string?>($"{_pending[0].Name} did not end");
            var known = _scene.Ledger.Known();
            return ValueTask.FromResult(
                _observer.FindUnfinished(known)
                    ?? _readers.Select(r => r.FindMissing(known)).FirstOrDefault(static m => m is not null)
            );
        });
    }

    /// <summary>
    /// Waits for the group. The brokers' clock is advanced only if they may be waiting for a timeout, because a rejoin
    /// would hide a stuck member.
    /// </summary>
    private Task AwaitGroupAsync(Func<ValueTask<string?>> findMissing)
    {
        var (since, stallTicks) = (_scene.Clock.Ticks, StallTicks);
        return _scene.AwaitAsync(async () =>
        {
            var missing = await findMissing();
            if (missing is null || _scene.Clock.Ticks - since < stallTicks)
                return missing;
            if (
                _plan.Workload is { HasTransactions: true } or { IsQueue: true }
                || await _observer.MayAwaitTimeoutAsync(_members.Keys, _stop.Token)
            )
            {
                History.Note("model", $"expires all sessions, because {missing}");
                await ExpireSessionsAsync();
            }

            (since, stallTicks) = (_scene.Clock.Ticks, stallTicks * 2);
            return missing;
        });
    }

    private async Task FinishAsync()
    {
        History.Note("model", "final checks");
        await HealAsync();
        await _scene.AwaitAsync(
            Task.WhenAll(_senders[..^1].Select(s => s.FillAsync(records: 1, _stop.Token))),
            "writing to every partition"
        );
        await ConvergeAsync();
        await _scene.AwaitAsync(() =>
            ValueTask.FromResult(
                _senders.Any(static s => s.HeldBytes > 0) ? "an idle producer still holds memory" : null
            )
        );
        await CheckLogAsync();
        await ConvergeAsync();
        if (_plan.Workload.HasOutput)
            await AwaitGroupAsync(async () => await _observer.FindMissingOutputAsync(_stop.Token));
    }

    private async Task ShutDownAsync()
    {
        await HealAsync();
        await _stop.CancelAsync();
        foreach (var member in _members.Keys.ToList())
            RemoveMember(new Leave(member, Crashes: false));
        var disposals = _senders.Select(s => History.Start("model", () => s.DisposeAsync().AsTask()));
        await _scene.AwaitAsync(
            Task.WhenAll([.. _pending.Select(static p => p.Task), .. _background, .. disposals]),
            "disposing the clients"
        );
        if (History.Violation is null)
            await Task.WhenAll(OutputTopics.Append(_scene.Input).Select(Cluster.DeleteTopicAsync));
    }
}
