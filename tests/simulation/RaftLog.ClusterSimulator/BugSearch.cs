#if RAFTLOG_BUGBANK
using RaftLog.BugBank;

namespace RaftLog.ClusterSimulator;

/// <summary>Enables one planted bug at a time, and runs ordinary seeds until one fails because of it.</summary>
internal static class BugSearch
{
    private const ulong SeedsMax = 600;

    /// <param name="names">Empty for all bugs that the bank assigns to this simulator.</param>
    internal static async Task<int> RunAsync(string[] names)
    {
        if (names.Length == 0)
            names = [.. Bank.Bugs.Where(static bug => bug.Model is not null).Select(static bug => bug.Name)];
        var missed = 0;
        foreach (var name in names)
        {
            var finding = await FindAsync(name);
            Console.WriteLine(
                finding is null
                    ? $"FAIL {name}: not planted, or not found in {SeedsMax} seeds"
                    : $"ok   {name}\n{finding}"
            );
            missed += finding is null ? 1 : 0;
        }

        Console.WriteLine($"{names.Length - missed} passed, {missed} failed, 0 skipped");
        return missed == 0 ? 0 : 1;
    }

    private static async Task<string?> FindAsync(string name)
    {
        var model = Model.All.FirstOrDefault(
            each => Bank.Bugs.Any(bug => bug.Name == name && bug.Model == each.Name),
            Model.All[0]
        );
        var flag = typeof(Bugs).GetField(name);
        for (var seed = 1UL; flag is not null && seed <= SeedsMax; seed++)
        {
            flag.SetValue(null, true);
            var violation = (await model.RunAsync(seed)).Violation;
            flag.SetValue(null, false);
            if (violation is not null && (await model.RunAsync(seed)).Violation is null)
                return $"{violation.Detail}\n- Found by: `{violation.Claim}` in `{model.Name}`, seed {seed}";
        }

        return null;
    }
}
#endif
