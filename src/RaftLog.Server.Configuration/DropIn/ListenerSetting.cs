using System.Globalization;
using System.Net;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>One item of Kafka's <c>listeners</c> or <c>advertised.listeners</c>: <c>NAME://host:port</c>.</summary>
/// <param name="Name">The listener name in uppercase, as Kafka compares it.</param>
/// <param name="Host">The host as written, including the brackets of an IPv6 address; may be empty.</param>
/// <param name="Origin">The variable that defines the listener.</param>
internal sealed record ListenerSetting(string Name, string Host, ushort Port, ConfigOrigin Origin)
{
    private const string Separator = "://";

    internal string PortText => Port.ToString(CultureInfo.InvariantCulture);

    /// <summary>The address to advertise. As in Kafka, an empty host means the machine's host name.</summary>
    internal string AdvertisedAddress => $"{(Host.Length > 0 ? Host : Dns.GetHostName())}:{PortText}";

    /// <summary>Parses a variable's items. Invalid items are reported and skipped.</summary>
    internal static List<ListenerSetting> ListOf(KafkaVariable? variable, ConfigErrors errors)
    {
        List<ListenerSetting> listeners = [];
        if (variable is null)
            return listeners;
        foreach (var item in variable.Items())
        {
            var nameEnd = item.IndexOf(Separator, StringComparison.Ordinal);
            var hostEnd = item.LastIndexOf(':');
            if (
                nameEnd > 0
                && hostEnd > nameEnd
                && ushort.TryParse(
                    item.AsSpan(hostEnd + 1),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out var port
                )
            )
                listeners.Add(
                    new(
                        item[..nameEnd].ToUpperInvariant(),
                        item[(nameEnd + Separator.Length)..hostEnd],
                        port,
                        variable.Origin
                    )
                );
            else
                errors.Add(variable.Origin, "", $"'{item}' is not NAME://host:port");
        }

        return listeners;
    }
}
