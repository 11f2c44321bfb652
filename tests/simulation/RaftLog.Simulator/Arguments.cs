using System.Globalization;

namespace RaftLog.Simulator;

/// <summary>The parsed command line.</summary>
internal sealed record Arguments
{
    internal ulong First { get; private init; } = 1;

    internal ulong Last { get; private init; } = 20;

    internal long Events { get; private init; } = 20_000;

    internal int Threads { get; private init; } = Math.Max(1, Environment.ProcessorCount);

    internal long States { get; private init; } = 10_000_000;

    internal bool Trace { get; private init; }

    internal bool All { get; private init; }

    internal string? Bug { get; private init; }

    /// <summary>Any text; it selects the seeds of <c>ci</c> and the sample of bugs.</summary>
    internal string Draw { get; private init; } = "";

    internal int Count { get; private init; } = 10;

    /// <summary>The number of seeds that must find each bug, because a single hit may be luck.</summary>
    internal int Times { get; private init; } = 1;

    /// <exception cref="UsageException">The arguments are invalid. The message shows the usage.</exception>
    internal static Arguments Parse(IReadOnlyList<string> args)
    {
        var parsed = new Arguments();
        for (var i = 0; i < args.Count; i++)
        {
            var value = i + 1 < args.Count ? args[i + 1] : "";
            switch (args[i])
            {
                case "--seeds" when value.Split("..") is [var from, var to]:
                    parsed = parsed with { First = Seed(from), Last = Seed(to) };
                    break;
                case "--seed":
                    parsed = parsed with { First = Seed(value), Last = Seed(value) };
                    break;
                case "--events":
                    parsed = parsed with { Events = (long)Seed(value) };
                    break;
                case "--states":
                    parsed = parsed with { States = (long)Seed(value) };
                    break;
                case "--threads":
                    parsed = parsed with { Threads = (int)Seed(value) };
                    break;
                case "--bug":
                    parsed = parsed with { Bug = value };
                    break;
                case "--draw":
                    parsed = parsed with { Draw = value };
                    break;
                case "--count":
                    parsed = parsed with { Count = (int)Seed(value) };
                    break;
                case "--times":
                    parsed = parsed with { Times = (int)Seed(value) };
                    break;
                case "--trace":
                    parsed = parsed with { Trace = true, Threads = 1 };
                    continue;
                case "--all":
                    parsed = parsed with { All = true };
                    continue;
                default:
                    throw new UsageException(
                        $"{args[i]}: unknown, or without its value. usage: [ci [--draw TEXT] [--states N] [--count N] | replay | shares | disks | backups | branches | scope [--states N] | elections [--states N] | bugbank [--all | --bug NAME | --draw TEXT --count N] [--times N]] [--seeds A..B | --seed S] [--events N] [--threads N] [--trace]"
                    );
            }

            i++;
        }

        return parsed;
    }

    private static ulong Seed(string text) =>
        ulong.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new UsageException($"'{text}' is not a whole number");
}

/// <summary>An invalid command line. The message is shown to the user.</summary>
internal sealed class UsageException(string message) : Exception(message);
