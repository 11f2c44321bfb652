using System.Diagnostics.CodeAnalysis;

namespace RaftLog.TestKit;

/// <summary>Decides the result of a check that lacks a tool, which <c>.ci/run</c> should have installed.</summary>
internal static class MissingTools
{
    /// <summary>True if the variable <c>CI</c> is set. Otherwise such a check is skipped.</summary>
    internal static bool AreFailures => Environment.GetEnvironmentVariable("CI") is { Length: > 0 };

    /// <summary>Fails or skips the current test unless its tool is available.</summary>
    internal static void Require([DoesNotReturnIf(false)] bool isAvailable, string reason)
    {
        Assert.True(isAvailable || !AreFailures, reason);
        Assert.SkipUnless(isAvailable, reason);
    }
}
