namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>A member of the run's group, with a client of its own.</summary>
internal abstract class Member(ModelRunState scene, string name)
{
    private const int SlowTicks = 8;

    protected ModelRunState Scene => scene;

    protected string Name => name;

    /// <summary>Consumes until <paramref name="stop"/> is cancelled, and then shuts down.</summary>
    internal abstract Task RunAsync(CancellationToken stop);

    /// <summary>Makes the next shutdown look like a crash: the coordinator is not notified.</summary>
    internal abstract void PrepareCrash();

    /// <summary>A classic leader sees added partitions only when it refreshes its metadata.</summary>
    protected static void RefreshOften(RaftLogClientOptions options) =>
        options.MetadataAgeMax = TimeSpan.FromSeconds(3);

    /// <summary>The program's work on a record. The caller marks it as processed.</summary>
    /// <exception cref="PlannedException">The attempt fails.</exception>
    protected async ValueTask WorkAsync(ConsumedRecord<string, Item> record)
    {
        var entry = Entry.Of(record);
        scene.Ledger.Locate(entry, entry.Item.Epoch);

        // The members of a share group share their partitions.
        if (!scene.Workload.IsQueue)
        {
            scene.Ownership.CheckDelivery(name, entry);
            scene.Ownership.Claim(name, entry.Partition);
        }

        try
        {
            if (entry.Item.Kind == ItemKind.Slow)
                await scene.Clock.WaitAsync(SlowTicks);
            entry.Item.Attempt();
        }
        finally
        {
            scene.Ownership.Release(name, entry.Partition);
        }
    }
}
