using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Mirroring;

/// <summary>
/// Logs a kind of problem when it begins to affect a resource, rather than in each round. Not thread-safe.
/// </summary>
internal sealed class ProblemLogger(string source, ILogger logger)
{
    private HashSet<(string Code, string? Resource)> _known = [];

    internal void Log(IEnumerable<MirrorProblem> current)
    {
        var problems = MirrorProblem.Merge(current);
        foreach (var problem in problems.Where(problem => !KeysOf(problem).All(_known.Contains)))
        {
            var resources = problem.Resources.Count == 0 ? "its source" : Phrases.List(problem.Resources);
            MirrorLog.ProblemFound(logger, source, resources, problem.Message, problem.Advice);
        }

        _known = [.. problems.SelectMany(KeysOf)];
    }

    private static IEnumerable<(string, string?)> KeysOf(MirrorProblem problem) =>
        problem.Resources.DefaultIfEmpty().Select(resource => (problem.Code, resource));
}
