using System.Collections.Immutable;

namespace RaftLog.Coordination.ConsumerGroups.Consumer.Assignors;

internal static class BuiltInAssignors
{
    private static readonly ImmutableArray<IAssignor> All = [new UniformAssignor(), new RangeAssignor()];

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
