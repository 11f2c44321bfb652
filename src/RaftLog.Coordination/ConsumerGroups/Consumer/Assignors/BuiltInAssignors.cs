using System.Collections.Immutable;

namespace RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;

/// <summary>The built-in server-side assignors.</summary>
internal static class BuiltInAssignors
{
    private static readonly ImmutableArray<IAssignor> All = [new UniformAssignor(), new RangeAssignor()];

    /// <summary>Returns the assignor with this name, or null.</summary>
    internal static IAssignor? Find(string name)
    {
        foreach (var assignor in All)
        {
            if (assignor.Name == name)
                return assignor;
        }

        return null;
    }
}
