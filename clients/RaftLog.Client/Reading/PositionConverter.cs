using System.ComponentModel;
using System.Globalization;

namespace RaftLog.Client.Reading;

/// <summary>Parses a <see cref="Position"/> for the configuration binder, which would otherwise ignore it.</summary>
internal sealed class PositionConverter : TypeConverter
{
    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) =>
        sourceType == typeof(string);

    public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        (value as string)?.ToUpperInvariant() switch
        {
            "EARLIEST" => Position.Earliest,
            "END" or "LATEST" => Position.End,
            var text
                when !TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out _) // it would mean that time today
                    && DateTimeOffset.TryParse(
                        text,
                        CultureInfo.InvariantCulture,
                        DateTimeStyles.AssumeUniversal,
                        out var time
                    ) => Position.AtTime(time),
            _ => throw new FormatException(
                $"'{value}' is not a position. Write Earliest, End, or a time such as 2030-01-31T08:00:00Z."
            ),
        };
}
