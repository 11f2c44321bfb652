using System.Globalization;

namespace RaftLog.ProfileConverter;

/// <summary>Parses the text that the runtime writes at exit if <c>DOTNET_WritePGOData</c> is set.</summary>
internal static class JitDump
{
    /// <summary>Adds a dump's probes to <paramref name="profiles"/>.</summary>
    internal static void Read(IEnumerable<string> lines, Dictionary<MethodKey, MethodProfile> profiles)
    {
        var (ilBytes, name, profile) = (0, "", new MethodProfile());
        var probe = (Kind: ProbeKind.None, Offset: 0, Other: 0);
        foreach (var line in lines)
        {
            switch (line.Split(' '))
            {
                case ["@@@", .., "ilSize", var size, _, _]:
                    ilBytes = Convert.ToInt32(size, 16);
                    break;
                case ["MethodName:", ..]:
                    name = ValueOf(line);
                    break;
                case ["Signature:", ..]:
                    profile = GetOrAdd(profiles, new MethodKey(name, ValueOf(line), ilBytes));
                    break;
                case ["Schema", _, var kind, _, var offset, _, _, _, var other]:
                    probe = ((ProbeKind)Number(kind), (int)Number(offset), (int)Number(other));
                    break;
                case [var count] when probe.Kind == ProbeKind.EdgeCount:
                    var edge = (probe.Offset, probe.Other);
                    profile.Edges[edge] = profile.Edges.GetValueOrDefault(edge) + Number(count);
                    break;
                case ["TypeHandle:", not "NULL", ..] when probe.Kind == ProbeKind.ReceiverTypes:
                    GetOrAdd(profile.Receivers, (probe.Offset, probe.Other)).Add(ValueOf(line));
                    break;
            }
        }
    }

    private static string ValueOf(string line) => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..];

    private static uint Number(string text) => uint.Parse(text, CultureInfo.InvariantCulture);

    private static TValue GetOrAdd<TKey, TValue>(IDictionary<TKey, TValue> values, TKey key)
        where TValue : new() => values.TryGetValue(key, out var value) ? value : values[key] = new TValue();
}
