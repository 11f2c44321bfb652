using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster.Controller;

/// <summary>
/// The controller's periodic tasks, run a few times per second: fences brokers that miss heartbeats, ends an expired
/// restart lease, makes new seeds voters, assigns missing witnesses, and aligns the metadata group's membership with
/// the registered brokers. Idle on other brokers. Fencing never changes leadership.
/// </summary>
/// <param name="self">This broker.</param>
/// <param name="seeds">The broker ids in <c>cluster.seeds</c>.</param>
/// <param name="group">The metadata Raft group.</param>
/// <param name="decider">Runs metadata decisions while this broker is the controller.</param>
/// <param name="sessions">The heartbeat sessions.</param>
internal sealed class ControllerPeriodicTasks(
    NodeId self,
    ImmutableSortedSet<int> seeds,
    MetadataState state,
    StateMachineReplica group,
    MetadataDecider decider,
    UpgradeConsents upgrade,
    BrokerSessions sessions,
    RestartLeaseKeeper restartLease,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The longest time between runs on a broker that is not the controller. If the broker becomes the controller, the
    /// first metadata entry of its term wakes the loop immediately.
    /// </summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(2);

    private Task _loop = Task.CompletedTask;
    private MetadataImage? _withWitnesses;

    internal void Start(CancellationToken cancellationToken) =>
        _loop = Task.Run(() => RunAsync(cancellationToken), CancellationToken.None);

    internal Task StoppedAsync() => _loop;

    /// <summary>Runs each task once. Does nothing unless this broker is the controller.</summary>
    internal async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var status = group.Status;
        if (!status.CanServe || upgrade.IsPending)
            return;
        sessions.BeginTerm(status.Term, status.CommitIndex);
        var image = state.Committed;
        foreach (var broker in image.Brokers.Values)
        {
            if (sessions.PendingFenceChange(broker) is not { } isFenced)
                continue;
            await decider.DecideAsync(m => m.DecideFenceBroker(broker.Id, isFenced), cancellationToken);
            ControllerLog.FenceChanged(logger, broker.Id.Value, isFenced ? "fenced: it missed heartbeats" : "unfenced");
        }

        if (image.FormatLevel == 0)
            return;
        await restartLease.EndIfExpiredAsync(cancellationToken);
        await PromoteSeedsAsync(image, cancellationToken);
        await DropDepartedVotersAsync(image, cancellationToken);
        await ReconcileWitnessesAsync(image, cancellationToken);

        // The group rejects a membership change until the previous change is committed.
        var members = await group.DescribeMembersAsync();
        if (MetadataMembership.NextChange(group.Status.Configuration, image, members, self) is not { } change)
            return;
        if (await group.ChangeConfigurationAsync(change) == ProposeResult.Accepted)
            ControllerLog.MembersChange(logger, Describe(change));
    }

    /// <summary>Makes the brokers in <c>cluster.seeds</c> metadata voters once they have caught up.</summary>
    private async Task PromoteSeedsAsync(MetadataImage image, CancellationToken cancellationToken)
    {
        var promoted = MetadataMachine.FindAutoJoinVoters(image, seeds);
        if (promoted.IsEmpty)
            return;
        await decider.DecideAsync(m => m.DecideAutoJoinVoters(seeds), cancellationToken);
        ControllerLog.SeedsSeated(logger, string.Join(", ", promoted));
    }

    private async Task DropDepartedVotersAsync(MetadataImage image, CancellationToken cancellationToken)
    {
        var current = group.Status.Configuration;
        if (MetadataMembership.RemainingVoters(current, image).Count == image.MetadataVoters.Count)
            return;
        await decider.DecideAsync(
            m => m.DecideSetMetadataVoters(MetadataMembership.RemainingVoters(current, m.Image)),
            cancellationToken
        );
    }

    /// <summary>Assigns missing witnesses, to a limited number of partitions per round (ADR 0012).</summary>
    private async Task ReconcileWitnessesAsync(MetadataImage image, CancellationToken cancellationToken)
    {
        if (ReferenceEquals(image, _withWitnesses))
            return;
        if (MetadataMachine.DecideReconcileWitnesses(image).Records.IsEmpty)
            _withWitnesses = image;
        else
            await decider.DecideAsync(static m => MetadataMachine.DecideReconcileWitnesses(m.Image), cancellationToken);
    }

    private static string Describe(RaftConfigurationChange change)
    {
        var parts = new List<string>();
        if (change.Remove.Count > 0)
            parts.Add($"removing {string.Join(", ", change.Remove)}");
        if (change.AddLearners.Count > 0)
            parts.Add($"{string.Join(", ", change.AddLearners.Select(m => m.Node))} joining as learner");
        if (change.AddVoters.Count > 0)
            parts.Add($"{string.Join(", ", change.AddVoters.Select(m => m.Node))} promoted to voter");
        return string.Join("; ", parts);
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        var advanced = Task.CompletedTask;
        try
        {
            while (true)
            {
                if (advanced.IsCompleted)
                    advanced = state.ReachedAsync(state.CommittedIndex + 1);
                await WaitForNextRunAsync(advanced, cancellationToken);
                try
                {
                    await RunOnceAsync(cancellationToken);
                }
                catch (MetadataUnavailableException)
                {
                    // Another broker is now the controller and takes over these tasks.
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The broker is stopping.
        }
    }

    /// <summary>
    /// Waits for the next round. Non-controllers sleep longer and wake on metadata changes, to avoid needless wake-ups.
    /// </summary>
    private async Task WaitForNextRunAsync(Task advanced, CancellationToken cancellationToken)
    {
        if (group.Status.CanServe)
        {
            await Task.Delay(Interval, time, cancellationToken);
            return;
        }

        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAny(advanced, Task.Delay(IdleInterval, time, cancellation.Token));
        await cancellation.CancelAsync();
        cancellationToken.ThrowIfCancellationRequested();
    }
}
