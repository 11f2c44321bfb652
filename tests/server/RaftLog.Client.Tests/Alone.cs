namespace RaftLog.Client.Tests;

/// <summary>The collection of tests that observe or change the whole process. No other test runs beside them.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
