namespace RaftLog.ProfileConverter;

/// <summary>The probes of one method, summed over all dumps.</summary>
internal sealed class MethodProfile
{
    /// <summary>The execution counts of control flow edges, by the IL offsets of their two blocks.</summary>
    internal SortedDictionary<(int Source, int Target), long> Edges { get; } = [];

    /// <summary>The sampled receiver types of virtual calls and casts, by IL offset and the JIT's flags.</summary>
    internal SortedDictionary<(int Offset, int Flags), List<string>> Receivers { get; } = [];

    internal long CountMax => Edges.Values.DefaultIfEmpty().Max();
}
