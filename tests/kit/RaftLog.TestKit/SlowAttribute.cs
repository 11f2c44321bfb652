using Xunit.v3;

namespace RaftLog.TestKit;

/// <summary>
/// Leaves a test out of <c>dotnet test</c>; <c>dotnet test -p:Tier=all</c> and <c>.ci/run full</c> run it. Only for
/// tests that are slow by nature (docs/internals/testing/README.md).
/// </summary>
/// <param name="reason">The part of the test that cannot be made fast.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SlowAttribute(SlowBecause reason) : Attribute, ITraitAttribute
{
    public SlowBecause Reason => reason;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Slow")];
}

/// <summary>The accepted reasons for <see cref="SlowAttribute"/>.</summary>
internal enum SlowBecause
{
    /// <summary>It starts other programs: broker processes, a JVM, Aspire's orchestrator.</summary>
    Processes,

    /// <summary>
    /// It waits for elections, sessions or timeouts on the real clock, in brokers or clients that have no virtual one.
    /// </summary>
    RealTime,

    /// <summary>It enumerates a large set of cases, and a sample would not show the same.</summary>
    Exhaustive,
}
