using System.Globalization;

namespace RaftLog.LoadGenerator.Wire;

/// <summary>A broker's endpoint.</summary>
internal readonly record struct BrokerAddress(string Host, int Port, bool IsTls)
{
    /// <summary>The first of a system's brokers.</summary>
    internal static BrokerAddress FirstOf(string bootstrap, bool isTls = false)
    {
        var first = bootstrap.Split(',')[0].Split(':');
        return new BrokerAddress(first[0], int.Parse(first[1], CultureInfo.InvariantCulture), isTls);
    }
}
