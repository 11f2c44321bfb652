namespace RaftLog.Simulation;

/// <summary>A file or a directory.</summary>
internal abstract class SimulatedNode;

/// <summary>A directory, with its visible entries and its durable entries.</summary>
internal sealed class SimulatedDirectory : SimulatedNode
{
    public SortedDictionary<string, SimulatedNode> Entries { get; init; } = new(StringComparer.Ordinal);

    public SortedDictionary<string, SimulatedNode> Durable { get; init; } = new(StringComparer.Ordinal);
}

/// <summary>One change to a file since its last sync: a write, or a new length.</summary>
/// <param name="Bytes">What was written; null when only the length was set.</param>
/// <param name="Position">Where it was written.</param>
/// <param name="LengthAfter">The file's length after the change.</param>
internal sealed record FileChange(byte[]? Bytes, long Position, long LengthAfter);

/// <summary>A file, with its visible contents, its durable contents, and its unsynced changes, oldest first.</summary>
internal sealed class SimulatedFile : SimulatedNode
{
    public const int SectorBytes = 512;

    /// <summary>The inode number, which a rename does not change.</summary>
    public required ulong Number { get; init; }

    public SparseImage Current { get; private set; } = new();

    public SparseImage Durable { get; private set; } = new();

    public List<FileChange> Pending { get; private set; } = [];

    /// <summary>Sectors that the disk cannot read until they are written again.</summary>
    public HashSet<long> BadSectors { get; private init; } = [];

    public SimulatedFile Clone() =>
        new()
        {
            Number = Number,
            Current = Current.Clone(),
            Durable = Durable.Clone(),
            Pending = [.. Pending],
            BadSectors = [.. BadSectors],
        };

    public bool IsReadable(long position, int length) =>
        BadSectors.Count == 0
        || !BadSectors.Any(sector => sector * SectorBytes < position + length && (sector + 1) * SectorBytes > position);

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        if (bytes.IsEmpty)
            return;
        Current.Put(bytes, position);
        for (
            var sector = position / SectorBytes;
            BadSectors.Count > 0 && sector * SectorBytes < position + bytes.Length;
            sector++
        )
            BadSectors.Remove(sector);
        Current.GrowTo(position + bytes.Length);
        Pending.Add(new FileChange(bytes.ToArray(), position, Current.Length));
    }

    public void SetLength(long length)
    {
        Current.SetLength(length);
        Pending.Add(new FileChange(null, 0, length));
    }

    /// <summary>Makes all pending changes durable.</summary>
    public void Sync()
    {
        foreach (var change in Pending)
            Apply(Durable, change);
        Pending.Clear();
    }

    /// <summary>
    /// Simulates a failed fsync: some pending changes may be durable. The rest never will be, although reads still
    /// return them.
    /// </summary>
    public void FailSync(CrashChoice choice, FaultCounters counters)
    {
        Durable = Survivor(choice, counters);
        Pending.Clear();
    }

    /// <summary>Simulates power loss: only the pending changes selected by <paramref name="choice"/> survive.</summary>
    public void LosePower(CrashChoice choice, FaultCounters counters)
    {
        Durable = Survivor(choice, counters);
        Current = Durable.Clone();
        Pending.Clear();
    }

    /// <summary>
    /// Builds one possible state of the file after a power cut. Length changes survive in order, as in a journaling
    /// file system. Sectors survive in any combination, independently of the length, and may be torn.
    /// </summary>
    private SparseImage Survivor(CrashChoice choice, FaultCounters counters)
    {
        var image = Durable.Clone();
        var lengths = LengthChanges();
        var kept = lengths.Count == 0 ? 0 : choice.LengthsKept(lengths.Count);
        var lastKept = kept == 0 ? -1 : lengths[kept - 1];
        var length = SurvivingLength(choice, lengths, kept);
        for (var i = 0; i < Pending.Count; i++)
        {
            var change = Pending[i];
            if (change.Bytes is not null)
                PutSurvivingSectors(image, change, choice, counters);
            else if (i <= lastKept)
                image.SetLength(change.LengthAfter);
        }

        image.SetLength(length);
        return image;
    }

    /// <summary>The places in <see cref="Pending"/> where the length changed.</summary>
    private List<int> LengthChanges()
    {
        var changes = new List<int>();
        var length = Durable.Length;
        for (var i = 0; i < Pending.Count; i++)
        {
            // Setting an unchanged length counts too: the truncation must still drop any data beyond that length.
            if (Pending[i].LengthAfter != length || Pending[i].Bytes is null)
                changes.Add(i);
            length = Pending[i].LengthAfter;
        }

        return changes;
    }

    private long SurvivingLength(CrashChoice choice, List<int> lengths, int kept)
    {
        if (kept == 0)
            return Durable.Length;
        var after = Pending[lengths[kept - 1]].LengthAfter;
        var before = kept == 1 ? Durable.Length : Pending[lengths[kept - 2]].LengthAfter;

        // A file grows on disk as its pages are written back, so any length in between can be found.
        return after > before && Pending[lengths[kept - 1]].Bytes is not null
            ? choice.LengthBetween(before, after)
            : after;
    }

    private static void PutSurvivingSectors(
        SparseImage image,
        FileChange change,
        CrashChoice choice,
        FaultCounters counters
    )
    {
        var bytes = change.Bytes.AsSpan();
        for (var done = 0; done < bytes.Length; )
        {
            var position = change.Position + done;
            var count = (int)Math.Min(bytes.Length - done, SectorBytes - (position % SectorBytes));
            var survived = choice.SectorBytesKept(count);
            if (survived == 0)
                counters.LostSectors++;
            else if (survived < count)
                counters.TornSectors++;
            image.Put(bytes.Slice(done, survived), position);
            done += count;
        }
    }

    private static void Apply(SparseImage image, FileChange change)
    {
        if (change.Bytes is null)
        {
            image.SetLength(change.LengthAfter);
            return;
        }

        image.Put(change.Bytes, change.Position);
        image.GrowTo(change.Position + change.Bytes.Length);
    }

    /// <summary>Corrupts both the visible and the durable contents. Pending changes are not affected.</summary>
    public void Corrupt(long position, Func<byte, byte> corruption)
    {
        Span<byte> one = stackalloc byte[1];
        foreach (var image in (SparseImage[])[Current, Durable])
        {
            if (image.Read(one, position) == 0)
                continue;
            one[0] = corruption(one[0]);
            image.Put(one, position);
        }
    }
}
