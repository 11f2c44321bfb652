using System.Net.Sockets;
using RaftLog.Net;

namespace RaftLog.Cli.Brokers;

/// <summary>The consecutive ports, one per broker, that an option of <c>raftlog dev</c> selects.</summary>
/// <param name="Option">The option name.</param>
/// <param name="Purpose">The purpose of the ports, for error messages.</param>
/// <param name="First">The first broker's port, or 0 for ephemeral ports.</param>
/// <param name="Nodes">The number of brokers.</param>
internal sealed record DevPorts(string Option, string Purpose, int First, int Nodes)
{
    private IEnumerable<int> Fixed => First == 0 ? [] : Enumerable.Range(First, Nodes);

    internal int PortOf(int node) => First == 0 ? 0 : First + node - 1;

    internal bool Overlaps(DevPorts other) => Fixed.Intersect(other.Fixed).Any();

    /// <summary>
    /// Checks the ports up front. A broker would fail only after creating its data directory, and its error would name
    /// a key that <c>dev</c> does not accept.
    /// </summary>
    /// <exception cref="CliException">A port cannot be bound.</exception>
    internal static void RequireFree(params DevPorts[] all)
    {
        var problems = all.Select(static ports => (ports.Option, Why: ports.FindProblem()))
            .Where(static each => each.Why is not null)
            .ToList();
        if (problems.Count == 0)
            return;
        throw new CliException(
            ExitCode.Failed,
            "The broker cannot start.",
            string.Join(' ', problems.Select(static each => each.Why)),
            $"Stop the process that uses the port, or choose a different {string.Join(" and ", problems.Select(static each => each.Option))}; 0 picks a free port."
        );
    }

    internal string? FindProblem()
    {
        foreach (var port in Fixed)
        {
            try
            {
                using var probe = ListenEndPoint.Localhost(port);
                probe.Open();
            }
            catch (ListenException e)
            {
                var why =
                    e.Error == SocketError.AddressAlreadyInUse
                        ? "is in use"
                        : $"cannot be opened ({e.InnerException?.Message})";
                return Nodes == 1
                    ? $"Port {port}, for {Purpose}, {why}."
                    : $"Port {port} {why}, and {Nodes} brokers need ports {First} to {PortOf(Nodes)} for {Purpose}.";
            }
        }

        return null;
    }
}
