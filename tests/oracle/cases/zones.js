// Names of time zones, over their whole history: the places' own times before there were zones, summers, and the future.

documents({_id: 1, t: ISODate('2024-07-01T12:34:56.789Z'), z: 'Europe/Berlin'},
  {_id: 2, t: ISODate('2024-01-01T23:30:00Z'), z: 'America/New_York'},
  {_id: 3, t: ISODate('1880-01-01T00:00:00Z'), z: 'Asia/Kolkata'},
  {_id: 4, t: ISODate('2050-08-15T22:30:00Z'), z: 'Australia/Lord_Howe'},
  {_id: 5, t: ISODate('1945-06-01T12:00:00Z'), z: 'Asia/Kathmandu'})

on('unsharded')

expression({$dateToString: {date: '$t', timezone: 'Europe/Berlin'}})
//= [{_id: 1, v: '2024-07-01T14:34:56.789'}, {_id: 2, v: '2024-01-02T00:30:00.000'}, {_id: 3, v: '1880-01-01T00:53:28.000'}, {_id: 4, v: '2050-08-16T00:30:00.000'}, {_id: 5, v: '1945-06-01T15:00:00.000'}]
expression({$dateToString: {date: '$t', timezone: 'Europe/London', format: '%Y-%m-%d %H:%M:%S %z %Z'}})
//= [{_id: 1, v: '2024-07-01 13:34:56 +0100 60'}, {_id: 2, v: '2024-01-01 23:30:00 +0000 0'}, {_id: 3, v: '1880-01-01 00:00:00 +0000 0'}, {_id: 4, v: '2050-08-15 23:30:00 +0100 60'}, {_id: 5, v: '1945-06-01 14:00:00 +0200 120'}]
expression({$dateToString: {date: '$t', timezone: '$z', format: '%Y-%m-%d %H:%M:%S.%L %z %Z %G-%V-%u'}})
//= [{_id: 1, v: '2024-07-01 14:34:56.789 +0200 120 2024-27-1'}, {_id: 2, v: '2024-01-01 18:30:00.000 -0500 -300 2024-01-1'}, {_id: 3, v: '1880-01-01 05:21:10.000 +0521 321 1880-01-4'}, {_id: 4, v: '2050-08-16 09:00:00.000 +1030 630 2050-33-2'}, {_id: 5, v: '1945-06-01 17:30:00.000 +0530 330 1945-22-5'}]
expression({$dateToString: {date: '$t', timezone: 'Etc/UTC'}})
//= [{_id: 1, v: '2024-07-01T12:34:56.789'}, {_id: 2, v: '2024-01-01T23:30:00.000'}, {_id: 3, v: '1880-01-01T00:00:00.000'}, {_id: 4, v: '2050-08-15T22:30:00.000'}, {_id: 5, v: '1945-06-01T12:00:00.000'}]
expression({$dateToString: {date: '$t', timezone: 'Zulu'}})
//= [{_id: 1, v: '2024-07-01T12:34:56.789'}, {_id: 2, v: '2024-01-01T23:30:00.000'}, {_id: 3, v: '1880-01-01T00:00:00.000'}, {_id: 4, v: '2050-08-15T22:30:00.000'}, {_id: 5, v: '1945-06-01T12:00:00.000'}]
expression({$dateToString: {date: '$t', timezone: 'US/Pacific', format: '%H %z'}})
//= [{_id: 1, v: '05 -0700'}, {_id: 2, v: '15 -0800'}, {_id: 3, v: '16 -0752'}, {_id: 4, v: '15 -0700'}, {_id: 5, v: '05 -0700'}]
expression({$dateToString: {date: '$t', timezone: 'Etc/GMT+5', format: '%H %z'}})
//= [{_id: 1, v: '07 -0500'}, {_id: 2, v: '18 -0500'}, {_id: 3, v: '19 -0500'}, {_id: 4, v: '17 -0500'}, {_id: 5, v: '07 -0500'}]
expression({$dateToString: {date: '$t', timezone: 'EDT', format: '%H %z'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "EDT"
expression({$dateToString: {date: '$t', timezone: 'PST'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "PST"
expression({$dateToString: {date: '$t', timezone: 'CEST'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "CEST"
expression({$dateToString: {date: '$t', timezone: 'europe/berlin', format: '%H %z'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "europe/berlin"
expression({$dateToString: {date: '$t', timezone: 'Europe/Nowhere'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "Europe/Nowhere"
expression({$dateToString: {date: '$t', timezone: 'Europe'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "Europe"
expression({$dateToString: {date: '$t', timezone: ''}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: ""
expression({$dateToString: {date: '$t', timezone: '../zoneinfo/UTC'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "../zoneinfo/UTC"
expression({$dateToString: {date: '$t', timezone: 'posix/Europe/Berlin'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "posix/Europe/Berlin"
expression({$dateToString: {date: '$t', timezone: 'Local'}})
//= error 40485 Location40485
//: Failed to optimize pipeline :: caused by :: unrecognized time zone identifier: "Local"
expression({$dateToParts: {date: '$t', timezone: '$z'}})
//= [{_id: 1, v: {year: 2024, month: 7, day: 1, hour: 14, minute: 34, second: 56, millisecond: 789}}, {_id: 2, v: {year: 2024, month: 1, day: 1, hour: 18, minute: 30, second: 0, millisecond: 0}}, {_id: 3, v: {year: 1880, month: 1, day: 1, hour: 5, minute: 21, second: 10, millisecond: 0}}, {_id: 4, v: {year: 2050, month: 8, day: 16, hour: 9, minute: 0, second: 0, millisecond: 0}}, {_id: 5, v: {year: 1945, month: 6, day: 1, hour: 17, minute: 30, second: 0, millisecond: 0}}]
expression({$dateToParts: {date: '$t', timezone: 'Pacific/Apia', iso8601: true}})
//= [{_id: 1, v: {isoWeekYear: 2024, isoWeek: 27, isoDayOfWeek: 2, hour: 1, minute: 34, second: 56, millisecond: 789}}, {_id: 2, v: {isoWeekYear: 2024, isoWeek: 1, isoDayOfWeek: 2, hour: 12, minute: 30, second: 0, millisecond: 0}}, {_id: 3, v: {isoWeekYear: 1880, isoWeek: 1, isoDayOfWeek: 4, hour: 12, minute: 33, second: 4, millisecond: 0}}, {_id: 4, v: {isoWeekYear: 2050, isoWeek: 33, isoDayOfWeek: 2, hour: 11, minute: 30, second: 0, millisecond: 0}}, {_id: 5, v: {isoWeekYear: 1945, isoWeek: 22, isoDayOfWeek: 5, hour: 0, minute: 30, second: 0, millisecond: 0}}]
expression([{$year: {date: '$t', timezone: '$z'}}, {$month: {date: '$t', timezone: '$z'}}, {$dayOfMonth: {date: '$t', timezone: '$z'}},
  {$hour: {date: '$t', timezone: '$z'}}, {$minute: {date: '$t', timezone: '$z'}}, {$second: {date: '$t', timezone: '$z'}},
  {$dayOfWeek: {date: '$t', timezone: '$z'}}, {$dayOfYear: {date: '$t', timezone: '$z'}}, {$week: {date: '$t', timezone: '$z'}}])
//= [{_id: 1, v: [2024, 7, 1, 14, 34, 56, 2, 183, 26]}, {_id: 2, v: [2024, 1, 1, 18, 30, 0, 2, 1, 0]}, {_id: 3, v: [1880, 1, 1, 5, 21, 10, 5, 1, 0]}, {_id: 4, v: [2050, 8, 16, 9, 0, 0, 3, 228, 33]}, {_id: 5, v: [1945, 6, 1, 17, 30, 0, 6, 152, 21]}]
expression({$hour: {date: '$t', timezone: {$concat: ['$z', 'x']}}})
//= error 40485 Location40485
//: PlanExecutor error during aggregation :: caused by :: unrecognized time zone identifier: "Europe/Berlinx"

// hours that are skipped and hours that come twice
expression([1, 2, 3, 4].map(h => ({$dateFromParts: {year: 2024, month: 3, day: 31, hour: h, minute: 30, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2024-03-31T00:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-03-31T00:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 3, v: [ISODate('2024-03-31T00:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 4, v: [ISODate('2024-03-31T00:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 5, v: [ISODate('2024-03-31T00:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}]
expression([1, 2, 3, 4].map(h => ({$dateFromParts: {year: 2024, month: 10, day: 27, hour: h, minute: 30, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2024-10-26T23:30:00.000Z'), ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-27T02:30:00.000Z'), ISODate('2024-10-27T03:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-10-26T23:30:00.000Z'), ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-27T02:30:00.000Z'), ISODate('2024-10-27T03:30:00.000Z')]}, {_id: 3, v: [ISODate('2024-10-26T23:30:00.000Z'), ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-27T02:30:00.000Z'), ISODate('2024-10-27T03:30:00.000Z')]}, {_id: 4, v: [ISODate('2024-10-26T23:30:00.000Z'), ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-27T02:30:00.000Z'), ISODate('2024-10-27T03:30:00.000Z')]}, {_id: 5, v: [ISODate('2024-10-26T23:30:00.000Z'), ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-27T02:30:00.000Z'), ISODate('2024-10-27T03:30:00.000Z')]}]
expression([0, 1, 2, 3].map(h => ({$dateFromParts: {year: 2024, month: 3, day: 10, hour: h, minute: 0, timezone: 'America/New_York'}})))
//= [{_id: 1, v: [ISODate('2024-03-10T05:00:00.000Z'), ISODate('2024-03-10T06:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z')]}, {_id: 2, v: [ISODate('2024-03-10T05:00:00.000Z'), ISODate('2024-03-10T06:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z')]}, {_id: 3, v: [ISODate('2024-03-10T05:00:00.000Z'), ISODate('2024-03-10T06:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z')]}, {_id: 4, v: [ISODate('2024-03-10T05:00:00.000Z'), ISODate('2024-03-10T06:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z')]}, {_id: 5, v: [ISODate('2024-03-10T05:00:00.000Z'), ISODate('2024-03-10T06:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z'), ISODate('2024-03-10T07:00:00.000Z')]}]
expression([0, 1, 2, 3].map(h => ({$dateFromParts: {year: 2024, month: 11, day: 3, hour: h, minute: 0, timezone: 'America/New_York'}})))
//= [{_id: 1, v: [ISODate('2024-11-03T04:00:00.000Z'), ISODate('2024-11-03T06:00:00.000Z'), ISODate('2024-11-03T07:00:00.000Z'), ISODate('2024-11-03T08:00:00.000Z')]}, {_id: 2, v: [ISODate('2024-11-03T04:00:00.000Z'), ISODate('2024-11-03T06:00:00.000Z'), ISODate('2024-11-03T07:00:00.000Z'), ISODate('2024-11-03T08:00:00.000Z')]}, {_id: 3, v: [ISODate('2024-11-03T04:00:00.000Z'), ISODate('2024-11-03T06:00:00.000Z'), ISODate('2024-11-03T07:00:00.000Z'), ISODate('2024-11-03T08:00:00.000Z')]}, {_id: 4, v: [ISODate('2024-11-03T04:00:00.000Z'), ISODate('2024-11-03T06:00:00.000Z'), ISODate('2024-11-03T07:00:00.000Z'), ISODate('2024-11-03T08:00:00.000Z')]}, {_id: 5, v: [ISODate('2024-11-03T04:00:00.000Z'), ISODate('2024-11-03T06:00:00.000Z'), ISODate('2024-11-03T07:00:00.000Z'), ISODate('2024-11-03T08:00:00.000Z')]}]
expression([1, 2].map(h => ({$dateFromParts: {year: 2060, month: 10, day: 31, hour: h, minute: 30, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2060-10-30T23:30:00.000Z'), ISODate('2060-10-31T01:30:00.000Z')]}, {_id: 2, v: [ISODate('2060-10-30T23:30:00.000Z'), ISODate('2060-10-31T01:30:00.000Z')]}, {_id: 3, v: [ISODate('2060-10-30T23:30:00.000Z'), ISODate('2060-10-31T01:30:00.000Z')]}, {_id: 4, v: [ISODate('2060-10-30T23:30:00.000Z'), ISODate('2060-10-31T01:30:00.000Z')]}, {_id: 5, v: [ISODate('2060-10-30T23:30:00.000Z'), ISODate('2060-10-31T01:30:00.000Z')]}]
expression({$dateFromParts: {year: 2011, month: 12, day: 30, hour: 12, timezone: 'Pacific/Apia'}})
//= [{_id: 1, v: ISODate('2011-12-30T22:00:00.000Z')}, {_id: 2, v: ISODate('2011-12-30T22:00:00.000Z')}, {_id: 3, v: ISODate('2011-12-30T22:00:00.000Z')}, {_id: 4, v: ISODate('2011-12-30T22:00:00.000Z')}, {_id: 5, v: ISODate('2011-12-30T22:00:00.000Z')}]
expression({$dateFromParts: {year: 1850, month: 7, day: 1, timezone: '$z'}})
//= [{_id: 1, v: ISODate('1850-06-30T23:06:32.000Z')}, {_id: 2, v: ISODate('1850-07-01T04:56:02.000Z')}, {_id: 3, v: ISODate('1850-06-30T18:06:32.000Z')}, {_id: 4, v: ISODate('1850-06-30T13:23:40.000Z')}, {_id: 5, v: ISODate('1850-06-30T18:18:44.000Z')}]
expression({$dateFromParts: {year: 2024, month: 7, day: 1, timezone: '$z'}})
//= [{_id: 1, v: ISODate('2024-06-30T22:00:00.000Z')}, {_id: 2, v: ISODate('2024-07-01T04:00:00.000Z')}, {_id: 3, v: ISODate('2024-06-30T18:30:00.000Z')}, {_id: 4, v: ISODate('2024-06-30T13:30:00.000Z')}, {_id: 5, v: ISODate('2024-06-30T18:15:00.000Z')}]
expression({$dateFromParts: {year: 2024, month: 7, day: 1, hour: 5000, timezone: '$z'}})
//= [{_id: 1, v: ISODate('2025-01-25T07:00:00.000Z')}, {_id: 2, v: ISODate('2025-01-25T13:00:00.000Z')}, {_id: 3, v: ISODate('2025-01-25T02:30:00.000Z')}, {_id: 4, v: ISODate('2025-01-24T21:00:00.000Z')}, {_id: 5, v: ISODate('2025-01-25T02:15:00.000Z')}]
expression({$dateFromParts: {isoWeekYear: 2024, isoWeek: 27, timezone: '$z'}})
//= [{_id: 1, v: ISODate('2024-06-30T22:00:00.000Z')}, {_id: 2, v: ISODate('2024-07-01T04:00:00.000Z')}, {_id: 3, v: ISODate('2024-06-30T18:30:00.000Z')}, {_id: 4, v: ISODate('2024-06-30T13:30:00.000Z')}, {_id: 5, v: ISODate('2024-06-30T18:15:00.000Z')}]
expression({$dateFromString: {dateString: '2024-07-01T10:00:00', timezone: '$z'}})
//= [{_id: 1, v: ISODate('2024-07-01T08:00:00.000Z')}, {_id: 2, v: ISODate('2024-07-01T14:00:00.000Z')}, {_id: 3, v: ISODate('2024-07-01T04:30:00.000Z')}, {_id: 4, v: ISODate('2024-06-30T23:30:00.000Z')}, {_id: 5, v: ISODate('2024-07-01T04:15:00.000Z')}]
expression({$dateFromString: {dateString: '2024-03-31 02:30', timezone: 'Europe/Berlin'}})
//= [{_id: 1, v: ISODate('2024-03-31T01:30:00.000Z')}, {_id: 2, v: ISODate('2024-03-31T01:30:00.000Z')}, {_id: 3, v: ISODate('2024-03-31T01:30:00.000Z')}, {_id: 4, v: ISODate('2024-03-31T01:30:00.000Z')}, {_id: 5, v: ISODate('2024-03-31T01:30:00.000Z')}]
expression({$dateFromString: {dateString: '2024-10-27 02:30', timezone: 'Europe/Berlin'}})
//= [{_id: 1, v: ISODate('2024-10-27T01:30:00.000Z')}, {_id: 2, v: ISODate('2024-10-27T01:30:00.000Z')}, {_id: 3, v: ISODate('2024-10-27T01:30:00.000Z')}, {_id: 4, v: ISODate('2024-10-27T01:30:00.000Z')}, {_id: 5, v: ISODate('2024-10-27T01:30:00.000Z')}]
expression({$dateFromString: {dateString: '01.07.2024', format: '%d.%m.%Y', timezone: 'Europe/Berlin'}})
//= [{_id: 1, v: ISODate('2024-06-30T22:00:00.000Z')}, {_id: 2, v: ISODate('2024-06-30T22:00:00.000Z')}, {_id: 3, v: ISODate('2024-06-30T22:00:00.000Z')}, {_id: 4, v: ISODate('2024-06-30T22:00:00.000Z')}, {_id: 5, v: ISODate('2024-06-30T22:00:00.000Z')}]
expression({$dateFromString: {dateString: '2024-07-01T10:00:00Z', timezone: 'Europe/Berlin'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: you cannot pass in a date/time string with time zone information ('Z') together with a timezone argument
expression({$dateFromString: {dateString: '2024-07-01T10:00:00 Europe/Berlin'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '2024-07-01T10:00:00 Europe/Berlin'; 20: passing a time zone identifier as part of the string is not allowed 'E'
expression({$dateFromString: {dateString: '2024-07-01T10:00:00 America/New_York'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '2024-07-01T10:00:00 America/New_York'; 20: passing a time zone identifier as part of the string is not allowed 'A'
expression({$dateFromString: {dateString: '2024-07-01T10:00:00 Europe/Berlin', timezone: 'Europe/Berlin'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '2024-07-01T10:00:00 Europe/Berlin'; 20: passing a time zone identifier as part of the string is not allowed 'E'
expression({$dateFromString: {dateString: '2024-07-01T10:00:00 Europe/Nowhere'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '2024-07-01T10:00:00 Europe/Nowhere'; 20: passing a time zone identifier as part of the string is not allowed 'E'
expression({$dateFromString: {dateString: '2024-07-01 10:00 Europe/Berlin', format: '%Y-%m-%d %H:%M %z'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '2024-07-01 10:00 Europe/Berlin'; 17: passing a time zone identifier as part of the string is not allowed 'E'
expression({$toDate: '2024-07-01T10:00:00 Europe/Berlin'})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '2024-07-01T10:00:00 Europe/Berlin'; 20: passing a time zone identifier as part of the string is not allowed 'E'

expression(['year', 'quarter', 'month', 'week', 'day', 'hour', 'minute'].map(unit => ({$dateTrunc: {date: '$t', unit, timezone: '$z'}})))
//= [{_id: 1, v: [ISODate('2023-12-31T23:00:00.000Z'), ISODate('2024-06-30T22:00:00.000Z'), ISODate('2024-06-30T22:00:00.000Z'), ISODate('2024-06-29T22:00:00.000Z'), ISODate('2024-06-30T22:00:00.000Z'), ISODate('2024-07-01T12:00:00.000Z'), ISODate('2024-07-01T12:34:00.000Z')]}, {_id: 2, v: [ISODate('2024-01-01T05:00:00.000Z'), ISODate('2024-01-01T05:00:00.000Z'), ISODate('2024-01-01T05:00:00.000Z'), ISODate('2023-12-31T05:00:00.000Z'), ISODate('2024-01-01T05:00:00.000Z'), ISODate('2024-01-01T23:00:00.000Z'), ISODate('2024-01-01T23:30:00.000Z')]}, {_id: 3, v: [ISODate('1879-12-31T18:38:50.000Z'), ISODate('1879-12-31T18:38:50.000Z'), ISODate('1879-12-31T18:38:50.000Z'), ISODate('1879-12-27T18:38:50.000Z'), ISODate('1879-12-31T18:38:50.000Z'), ISODate('1879-12-31T23:30:00.000Z'), ISODate('1880-01-01T00:00:00.000Z')]}, {_id: 4, v: [ISODate('2049-12-31T13:00:00.000Z'), ISODate('2050-06-30T13:30:00.000Z'), ISODate('2050-07-31T13:30:00.000Z'), ISODate('2050-08-13T13:30:00.000Z'), ISODate('2050-08-15T13:30:00.000Z'), ISODate('2050-08-15T22:00:00.000Z'), ISODate('2050-08-15T22:30:00.000Z')]}, {_id: 5, v: [ISODate('1944-12-31T18:30:00.000Z'), ISODate('1945-03-31T18:30:00.000Z'), ISODate('1945-05-31T18:30:00.000Z'), ISODate('1945-05-26T18:30:00.000Z'), ISODate('1945-05-31T18:30:00.000Z'), ISODate('1945-06-01T11:15:00.000Z'), ISODate('1945-06-01T12:00:00.000Z')]}]
expression([2, 5, 7].map(binSize => ({$dateTrunc: {date: '$t', unit: 'day', binSize, timezone: '$z'}})))
//= [{_id: 1, v: [ISODate('2024-06-30T22:00:00.000Z'), ISODate('2024-06-27T22:00:00.000Z'), ISODate('2024-06-28T22:00:00.000Z')]}, {_id: 2, v: [ISODate('2024-01-01T05:00:00.000Z'), ISODate('2023-12-31T05:00:00.000Z'), ISODate('2023-12-30T05:00:00.000Z')]}, {_id: 3, v: [ISODate('1879-12-30T18:38:50.000Z'), ISODate('1879-12-30T18:38:50.000Z'), ISODate('1879-12-26T18:38:50.000Z')]}, {_id: 4, v: [ISODate('2050-08-15T13:30:00.000Z'), ISODate('2050-08-15T13:30:00.000Z'), ISODate('2050-08-12T13:30:00.000Z')]}, {_id: 5, v: [ISODate('1945-05-30T18:30:00.000Z'), ISODate('1945-05-28T18:30:00.000Z'), ISODate('1945-05-25T18:30:00.000Z')]}]
expression([2, 5, 7].map(binSize => ({$dateTrunc: {date: '$t', unit: 'hour', binSize, timezone: '$z'}})))
//= [{_id: 1, v: [ISODate('2024-07-01T11:00:00.000Z'), ISODate('2024-07-01T12:00:00.000Z'), ISODate('2024-07-01T07:00:00.000Z')]}, {_id: 2, v: [ISODate('2024-01-01T23:00:00.000Z'), ISODate('2024-01-01T21:00:00.000Z'), ISODate('2024-01-01T20:00:00.000Z')]}, {_id: 3, v: [ISODate('1879-12-31T22:30:00.000Z'), ISODate('1879-12-31T19:30:00.000Z'), ISODate('1879-12-31T17:30:00.000Z')]}, {_id: 4, v: [ISODate('2050-08-15T21:00:00.000Z'), ISODate('2050-08-15T18:00:00.000Z'), ISODate('2050-08-15T18:00:00.000Z')]}, {_id: 5, v: [ISODate('1945-06-01T10:15:00.000Z'), ISODate('1945-06-01T07:15:00.000Z'), ISODate('1945-06-01T11:15:00.000Z')]}]
expression([2, 5, 7].map(binSize => ({$dateTrunc: {date: '$t', unit: 'week', binSize, timezone: '$z', startOfWeek: 'monday'}})))
//= [{_id: 1, v: [ISODate('2024-06-30T22:00:00.000Z'), ISODate('2024-06-09T22:00:00.000Z'), ISODate('2024-06-02T22:00:00.000Z')]}, {_id: 2, v: [ISODate('2024-01-01T05:00:00.000Z'), ISODate('2023-12-18T05:00:00.000Z'), ISODate('2023-11-20T05:00:00.000Z')]}, {_id: 3, v: [ISODate('1879-12-28T18:38:50.000Z'), ISODate('1879-12-07T18:38:50.000Z'), ISODate('1879-12-07T18:38:50.000Z')]}, {_id: 4, v: [ISODate('2050-08-07T13:30:00.000Z'), ISODate('2050-08-07T13:30:00.000Z'), ISODate('2050-07-31T13:30:00.000Z')]}, {_id: 5, v: [ISODate('1945-05-20T18:30:00.000Z'), ISODate('1945-05-20T18:30:00.000Z'), ISODate('1945-05-27T18:30:00.000Z')]}]
expression([7, 45].map(binSize => ({$dateTrunc: {date: '$t', unit: 'minute', binSize, timezone: '$z'}})))
//= [{_id: 1, v: [ISODate('2024-07-01T12:29:00.000Z'), ISODate('2024-07-01T12:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-01-01T23:30:00.000Z'), ISODate('2024-01-01T23:00:00.000Z')]}, {_id: 3, v: [ISODate('1879-12-31T23:55:00.000Z'), ISODate('1879-12-31T23:45:00.000Z')]}, {_id: 4, v: [ISODate('2050-08-15T22:26:00.000Z'), ISODate('2050-08-15T22:00:00.000Z')]}, {_id: 5, v: [ISODate('1945-06-01T11:57:00.000Z'), ISODate('1945-06-01T11:30:00.000Z')]}]
expression({$dateTrunc: {date: ISODate('2024-10-27T01:30:00Z'), unit: 'hour', timezone: 'Europe/Berlin'}})
//= [{_id: 1, v: ISODate('2024-10-27T01:00:00.000Z')}, {_id: 2, v: ISODate('2024-10-27T01:00:00.000Z')}, {_id: 3, v: ISODate('2024-10-27T01:00:00.000Z')}, {_id: 4, v: ISODate('2024-10-27T01:00:00.000Z')}, {_id: 5, v: ISODate('2024-10-27T01:00:00.000Z')}]
expression({$dateTrunc: {date: ISODate('2024-03-31T20:30:00Z'), unit: 'day', timezone: 'Europe/Berlin'}})
//= [{_id: 1, v: ISODate('2024-03-30T23:00:00.000Z')}, {_id: 2, v: ISODate('2024-03-30T23:00:00.000Z')}, {_id: 3, v: ISODate('2024-03-30T23:00:00.000Z')}, {_id: 4, v: ISODate('2024-03-30T23:00:00.000Z')}, {_id: 5, v: ISODate('2024-03-30T23:00:00.000Z')}]
expression({$dateTrunc: {date: ISODate('2024-09-08T12:00:00Z'), unit: 'day', timezone: 'America/Santiago'}})
//= [{_id: 1, v: ISODate('2024-09-08T04:00:00.000Z')}, {_id: 2, v: ISODate('2024-09-08T04:00:00.000Z')}, {_id: 3, v: ISODate('2024-09-08T04:00:00.000Z')}, {_id: 4, v: ISODate('2024-09-08T04:00:00.000Z')}, {_id: 5, v: ISODate('2024-09-08T04:00:00.000Z')}]

expression(['year', 'quarter', 'month', 'week', 'day', 'hour', 'minute'].map(unit => ({$dateAdd: {startDate: '$t', unit, amount: 100, timezone: '$z'}})))
//= [{_id: 1, v: [ISODate('2124-07-01T12:34:56.789Z'), ISODate('2049-07-01T12:34:56.789Z'), ISODate('2032-11-01T13:34:56.789Z'), ISODate('2026-06-01T12:34:56.789Z'), ISODate('2024-10-09T12:34:56.789Z'), ISODate('2024-07-05T16:34:56.789Z'), ISODate('2024-07-01T14:14:56.789Z')]}, {_id: 2, v: [ISODate('2124-01-01T23:30:00.000Z'), ISODate('2049-01-01T23:30:00.000Z'), ISODate('2032-05-01T22:30:00.000Z'), ISODate('2025-12-01T23:30:00.000Z'), ISODate('2024-04-10T22:30:00.000Z'), ISODate('2024-01-06T03:30:00.000Z'), ISODate('2024-01-02T01:10:00.000Z')]}, {_id: 3, v: [ISODate('1979-12-31T23:51:10.000Z'), ISODate('1905-01-01T00:00:00.000Z'), ISODate('1888-05-01T00:00:00.000Z'), ISODate('1881-12-01T00:00:00.000Z'), ISODate('1880-04-10T00:00:00.000Z'), ISODate('1880-01-05T04:00:00.000Z'), ISODate('1880-01-01T01:40:00.000Z')]}, {_id: 4, v: [ISODate('2150-08-15T22:30:00.000Z'), ISODate('2075-08-15T22:30:00.000Z'), ISODate('2058-12-15T22:00:00.000Z'), ISODate('2052-07-15T22:30:00.000Z'), ISODate('2050-11-23T22:00:00.000Z'), ISODate('2050-08-20T02:30:00.000Z'), ISODate('2050-08-16T00:10:00.000Z')]}, {_id: 5, v: [ISODate('2045-06-01T11:45:00.000Z'), ISODate('1970-06-01T12:00:00.000Z'), ISODate('1953-10-01T12:00:00.000Z'), ISODate('1947-05-02T12:00:00.000Z'), ISODate('1945-09-09T12:00:00.000Z'), ISODate('1945-06-05T16:00:00.000Z'), ISODate('1945-06-01T13:40:00.000Z')]}]
expression([1, 2, 24, 25].map(amount => ({$dateAdd: {startDate: ISODate('2024-03-30T01:30:00Z'), unit: 'hour', amount, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2024-03-30T02:30:00.000Z'), ISODate('2024-03-30T03:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-03-30T02:30:00.000Z'), ISODate('2024-03-30T03:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 3, v: [ISODate('2024-03-30T02:30:00.000Z'), ISODate('2024-03-30T03:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 4, v: [ISODate('2024-03-30T02:30:00.000Z'), ISODate('2024-03-30T03:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}, {_id: 5, v: [ISODate('2024-03-30T02:30:00.000Z'), ISODate('2024-03-30T03:30:00.000Z'), ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-03-31T02:30:00.000Z')]}]
expression([1, 2, 210].map(amount => ({$dateAdd: {startDate: ISODate('2024-03-30T01:30:00Z'), unit: 'day', amount, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-04-01T00:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-04-01T00:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 3, v: [ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-04-01T00:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 4, v: [ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-04-01T00:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 5, v: [ISODate('2024-03-31T01:30:00.000Z'), ISODate('2024-04-01T00:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}]
expression([1, 2].map(amount => ({$dateAdd: {startDate: ISODate('2024-10-26T00:30:00Z'), unit: 'day', amount, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2024-10-27T00:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-10-27T00:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 3, v: [ISODate('2024-10-27T00:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 4, v: [ISODate('2024-10-27T00:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 5, v: [ISODate('2024-10-27T00:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}]
expression([1, 2].map(amount => ({$dateSubtract: {startDate: ISODate('2024-10-28T01:30:00Z'), unit: 'day', amount, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 3, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 4, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}, {_id: 5, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-26T00:30:00.000Z')]}]
expression([0, 1].map(amount => ({$dateAdd: {startDate: ISODate('2024-10-27T01:30:00Z'), unit: 'day', amount, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 2, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 3, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 4, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}, {_id: 5, v: [ISODate('2024-10-27T01:30:00.000Z'), ISODate('2024-10-28T01:30:00.000Z')]}]
expression({$dateSubtract: {startDate: '$t', unit: 'month', amount: 5, timezone: '$z'}})
//= [{_id: 1, v: ISODate('2024-02-01T13:34:56.789Z')}, {_id: 2, v: ISODate('2023-08-01T22:30:00.000Z')}, {_id: 3, v: ISODate('1879-08-01T00:00:00.000Z')}, {_id: 4, v: ISODate('2050-03-15T22:00:00.000Z')}, {_id: 5, v: ISODate('1945-01-01T12:00:00.000Z')}]

expression(['year', 'quarter', 'month', 'week', 'day', 'hour', 'minute'].map(unit =>
  ({$dateDiff: {startDate: '$t', endDate: ISODate('2024-03-31T22:30:00Z'), unit, timezone: '$z'}})))
//= [{_id: 1, v: [NumberLong(0), NumberLong(-1), NumberLong(-3), NumberLong(-13), NumberLong(-91), NumberLong(-2198), NumberLong(-131884)]}, {_id: 2, v: [NumberLong(0), NumberLong(0), NumberLong(2), NumberLong(13), NumberLong(90), NumberLong(2159), NumberLong(129540)]}, {_id: 3, v: [NumberLong(144), NumberLong(577), NumberLong(1731), NumberLong(7527), NumberLong(52686), NumberLong(1264463), NumberLong(75867751)]}, {_id: 4, v: [NumberLong(-26), NumberLong(-105), NumberLong(-316), NumberLong(-1376), NumberLong(-9633), NumberLong(-231192), NumberLong(-13871520)]}, {_id: 5, v: [NumberLong(79), NumberLong(316), NumberLong(946), NumberLong(4114), NumberLong(28794), NumberLong(691043), NumberLong(41462550)]}]
expression(['day', 'hour', 'minute'].map(unit =>
  ({$dateDiff: {startDate: ISODate('2024-03-30T22:45:00Z'), endDate: ISODate('2024-03-31T22:30:00Z'), unit, timezone: 'Europe/Berlin'}})))
//= [{_id: 1, v: [NumberLong(2), NumberLong(24), NumberLong(1425)]}, {_id: 2, v: [NumberLong(2), NumberLong(24), NumberLong(1425)]}, {_id: 3, v: [NumberLong(2), NumberLong(24), NumberLong(1425)]}, {_id: 4, v: [NumberLong(2), NumberLong(24), NumberLong(1425)]}, {_id: 5, v: [NumberLong(2), NumberLong(24), NumberLong(1425)]}]
expression(['day', 'hour', 'minute'].map(unit =>
  ({$dateDiff: {startDate: ISODate('2024-04-06T14:45:00Z'), endDate: ISODate('2024-04-06T15:15:00Z'), unit, timezone: 'Australia/Lord_Howe'}})))
//= [{_id: 1, v: [NumberLong(0), NumberLong(0), NumberLong(30)]}, {_id: 2, v: [NumberLong(0), NumberLong(0), NumberLong(30)]}, {_id: 3, v: [NumberLong(0), NumberLong(0), NumberLong(30)]}, {_id: 4, v: [NumberLong(0), NumberLong(0), NumberLong(30)]}, {_id: 5, v: [NumberLong(0), NumberLong(0), NumberLong(30)]}]

aggregate([{$group: {_id: {$dateToString: {date: '$t', timezone: 'Asia/Tokyo', format: '%Y-%m-%d'}}, n: {$sum: 1}}}, {$sort: {_id: 1}}])
//= [{_id: '1880-01-01', n: 1}, {_id: '1945-06-01', n: 1}, {_id: '2024-01-02', n: 1}, {_id: '2024-07-01', n: 1}, {_id: '2050-08-16', n: 1}]

// What these zones were before 1970 depends on the version of the zone database.
documents({_id: 1, t: ISODate('2024-07-01T12:34:56.789Z')}, {_id: 2, t: ISODate('2024-01-01T23:30:00Z')}, {_id: 4, t: ISODate('2050-08-15T22:30:00Z')})
expression({$dateToString: {date: '$t', timezone: 'EST', format: '%H %z'}})
//= [{_id: 1, v: '07 -0500'}, {_id: 2, v: '18 -0500'}, {_id: 4, v: '17 -0500'}]
expression({$dateToString: {date: '$t', timezone: 'CET', format: '%H %z'}})
//= [{_id: 1, v: '14 +0200'}, {_id: 2, v: '00 +0100'}, {_id: 4, v: '00 +0200'}]
expression({$dateToString: {date: '$t', timezone: 'EST5EDT', format: '%H %z'}})
//= [{_id: 1, v: '08 -0400'}, {_id: 2, v: '18 -0500'}, {_id: 4, v: '18 -0400'}]
