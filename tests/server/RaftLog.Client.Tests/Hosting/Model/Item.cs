namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>A record of the input topic. Its value starts with its id.</summary>
/// <param name="id">Counts from 0, in the order of creation.</param>
/// <param name="kind">The failure or delay that the record causes.</param>
/// <param name="epoch">The <see cref="Ledger.Epoch"/> before it was sent.</param>
internal sealed class Item(int id, ItemKind kind, int epoch)
{
    internal const int ValueBytes = 200;

    private volatile bool _isProcessed;
    private int _attempts;
    private int _lookups;

    internal int Id => id;

    internal ItemKind Kind => kind;

    internal int Epoch => epoch;

    /// <summary>Set before the program does anything that allows a commit of the record.</summary>
    internal bool IsProcessed
    {
        get => _isProcessed;
        set => _isProcessed = value;
    }

    internal string Value => ValueOf(isOversized: kind == ItemKind.Oversized);

    internal string Output => ValueOf(isOversized: kind == ItemKind.OversizedOutput);

    public override string ToString() => $"record {id} ({kind})";

    /// <exception cref="PlannedException">This attempt is to fail.</exception>
    internal void Attempt()
    {
        if (Interlocked.Increment(ref _attempts) == 1 && kind == ItemKind.FailsOnce)
            throw new PlannedException(this);
    }

    /// <exception cref="RegistryOutageException">This lookup of the record's schema is to fail.</exception>
    internal void LookUpSchema()
    {
        if (kind == ItemKind.MeetsRegistryOutage && Interlocked.Increment(ref _lookups) <= 3)
            throw new RegistryOutageException();
    }

    /// <summary>An oversized value is random, so that compression does not make it fit.</summary>
    private string ValueOf(bool isOversized) =>
        isOversized
            ? $"{id}:{new Random(id).GetHexString(3 * ModelCluster.BatchBytesMax)}"
            : $"{id}:".PadRight(ValueBytes, '.');
}

internal enum ItemKind
{
    Plain,

    /// <summary>Processing takes several ticks, so that commits and rebalances happen meanwhile.</summary>
    Slow,

    /// <summary>The first attempt to process it throws.</summary>
    FailsOnce,

    /// <summary>The deserializer throws.</summary>
    Poison,

    /// <summary>The members' deserializer fails for more attempts than a hosted handler makes.</summary>
    MeetsRegistryOutage,

    /// <summary>The input topic rejects it.</summary>
    Oversized,

    /// <summary>The output topic rejects a hosted handler's output.</summary>
    OversizedOutput,
}

/// <summary>A failure that the model's own deserializer or handler throws.</summary>
internal sealed class PlannedException(Item item) : FormatException($"Planned failure of {item}.")
{
    internal Item Item => item;
}

/// <summary>An exception that the client does not know, like that of a registry's token provider.</summary>
internal sealed class RegistryOutageException() : Exception("The schema registry is down.");
