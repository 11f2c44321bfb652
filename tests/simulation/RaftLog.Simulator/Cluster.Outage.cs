using RaftLog.Simulator.Outages;

namespace RaftLog.Simulator;

/// <content>
/// The second, short run of a seed. A small cluster with a metadata group is reassigned under transient faults. Then
/// disk faults strike any number of its machines at once, whether a majority survives or not.
/// </content>
public sealed partial class Cluster
{
    private const long EventsBeforeOutage = 700;

    private void RunOutage()
    {
        SubmitMetadata();
        Break(EventsBeforeOutage / 2);
        _nodes[_world.Random.Next(_nodes.Count)].BackUp();
        RunUntil(BreakMaxMs, () => _world.Statistics.Events >= EventsBeforeOutage);
        var outage = new DiskOutage(_world, _machines, _lost, _groups.Count, node => StartLater(node, 1000));
        outage.Strike();

        // A second outage hits replicas that are only partly refilled.
        if (_world.Random.Chance(0.5))
        {
            RunUntil(500 + _world.Random.Next(4000), static () => false);
            outage.Strike();
        }

        Recover();
    }

    private void SubmitMetadata()
    {
        if (_network.IsHealed)
            return;
        _metadata!.Submit(); // an outage run has the group
        _world.At(World.Ms(1 + _world.Random.Next(600)), SubmitMetadata, counts: false);
    }
}
