/**
 * Calendar arithmetic, time zones, formatting and parsing for the date operators. Dates are milliseconds since the
 * epoch; the calendar and the zone rules come from {@code java.time}.
 */
package io.ostraka.query.date;
